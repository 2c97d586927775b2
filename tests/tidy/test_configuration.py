"""No code but the table lists settings, and commands.md has each flag of `stator cluster`."""

import re

from source_tree import code, text

TABLE = "server/settings/config.cpp"


def table():
    """(flag, variable, value's name, heading, help, rest of the row) of each setting."""
    entries = text(TABLE).split("kSettings{")[1].split("\n};")[0].split("Setting{")[1:]
    row = re.compile(r'"([^"]+)",\s*"([^"]+)",\s*("[^"]+"|kSwitch),\s*("[^"]+"|kHidden),\s*((?:"[^"]*"\s*)+)(.*)', re.DOTALL)
    return [row.match(entry).groups() for entry in entries]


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


def test_each_flag_of_the_launcher_has_its_row():
    source = text("cli/cluster/local/cluster_options.cpp") + text("cli/cluster/local/setting_flags.cpp")
    declared = re.findall(r'(?:flag|flag_function|option|text|number|parsed)\(\s*"(-[^"]+)"', source)
    flags = {flag for names in declared for flag in names.split(",")}
    assert len(flags) > 10
    launcher = text("docs/reference/commands.md")
    assert sorted(flags - set(re.findall(r"(?<![\w-])-[a-z-]+", launcher))) == []
