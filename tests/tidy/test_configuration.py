"""docs/reference/configuration.md lists each setting of `stator serve` with its variable and default. The manual page and the service's
configuration have the settings, too, and commands.md has each flag of `stator cluster`. No code but the table lists settings."""

import re

from source_tree import code, text

PAGE = "docs/reference/configuration.md"
TABLE = "server/settings/config.cpp"


def table():
    """(flag, variable, value's name, heading, help, rest of the row) of each setting."""
    entries = text(TABLE).split("kSettings{")[1].split("\n};")[0].split("Setting{")[1:]
    row = re.compile(r'"([^"]+)",\s*"([^"]+)",\s*("[^"]+"|kSwitch),\s*("[^"]+"|kHidden),\s*((?:"[^"]*"\s*)+)(.*)', re.DOTALL)
    return [row.match(entry).groups() for entry in entries]


def settings():
    """(flag, variable, default) of the settings that --help shows; the default is what the help text has in brackets."""
    found = []
    for name, variable, _, heading, help_text, _ in table():
        default = re.search(r'\[([^\]]+)\]"\s*$', help_text)
        if heading != "kHidden":
            found.append((name, variable, default and default[1]))
    return found


def test_the_columns_of_a_setting_agree():
    for name, variable, value_name, _, _, rest in table():
        assert variable == "STATOR_" + name.upper().replace("-", "_")
        assert value_name != '"PATH"' or ".path = " in rest, f"the launcher would store a relative path for {name}"


def lists_of_settings(source):
    """Code may use a setting by its name. It classifies them if it lists several, or compares a name with several."""
    name = "(?:" + "|".join(row[0] for row in table()) + ")"
    return re.findall(rf'"{name}",\s*"{name}"|[=!]= "{name}"[^;{{]*[=!]= "{name}"|"{name}(?: {name}){{2,}}', source)


def test_only_the_table_classifies_settings():
    assert all(map(lists_of_settings, ['{"auth", "cors"}', 'name == "cores" || name == "memory"', '"host port cors"']))
    sources = code("cli", "server")
    assert TABLE in sources
    found = {path: lists for path in sources if (lists := lists_of_settings(text(path)))}
    assert found == {}, "add an attribute to SettingTraits (server/settings/setting.h) instead"


def rows():
    """The cells of the page's tables, without code marks."""
    lines = [line for line in text(PAGE).splitlines() if line.startswith("|")]
    return [[cell.strip().replace("`", "") for cell in line.strip("|").split("|")] for line in lines]


def test_each_setting_has_its_row():
    assert len(settings()) > 15
    documented = {row[0].removeprefix("--"): row[1:] for row in rows() if row[1].startswith("STATOR_") and row[0].startswith("--")}
    assert {name for name, _, _ in settings()} == set(documented)
    wrong = [
        f"{name}: {variable}, default {default}"
        for name, variable, default in settings()
        if documented[name][0] != variable or default and documented[name][1] != default
    ]
    assert wrong == []


def test_each_flag_of_the_launcher_has_its_row():
    source = text("cli/cluster/local/cluster_options.cpp") + text("cli/cluster/local/setting_flags.cpp")
    declared = re.findall(r'(?:flag|flag_function|option|text|number|parsed)\(\s*"(-[^"]+)"', source)
    flags = {flag for names in declared for flag in names.split(",")}
    assert len(flags) > 10
    launcher = text("docs/reference/commands.md")
    assert sorted(flags - set(re.findall(r"(?<![\w-])-[a-z-]+", launcher))) == []


def test_the_manual_page_has_each_setting():
    page = text("deploy/share/stator.1").replace("\\", "")
    documented = dict(re.findall(r"^fB--([a-z0-9-]+)fR.*\n.*?(?:Default: (.*))?$", page, re.MULTILINE))
    assert [name for name, _, _ in settings() if name not in documented] == []
    assert [name for name, _, default in settings() if default and documented[name] != default] == []


def test_the_services_configuration_has_each_setting():
    keys = re.findall(r"^#?([a-z0-9-]+) = ", text("deploy/debian/stator.toml"), re.MULTILINE)
    assert sorted(keys) == sorted(name for name, _, _ in settings() if name != "config")
