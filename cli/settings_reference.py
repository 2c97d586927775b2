"""Writes the generated parts of configuration.md, the man page and the service's stator.toml from the help of the commands.

    python3 cli/settings_reference.py [BINARY]

The help of `stator serve` comes from kSettings in server/settings/config.cpp, so that is where a setting is described.
"""

import argparse
import dataclasses
import pathlib
import re
import textwrap

from command_reference import ROOT, Help, code, prose, read_help

MANUAL = ROOT / "docs/reference/configuration.md"
MAN_PAGE = ROOT / "deploy/share/stator.1"
SERVICE_FILE = ROOT / "deploy/debian/stator.toml"

# A marker names what follows it: a table in the manual, or the rest of a section in the man page.
MANUAL_TABLE = re.compile(r"^(?P<marker><!-- generated: settings under (?P<headings>.*) -->\n\n)(?:\|.*\n)*", re.MULTILINE)
MAN_SECTION = re.compile(r'^(?P<marker>\.\\" generated: (?P<kind>\w+) of stator(?P<words>.*)\n)(?:(?!\.SH ).*\n)*', re.MULTILINE)
DESCRIPTION = re.compile(r"(?P<text>.*?)(?: \[(?P<default>[^\[\]]+)\])?(?: \((?P<variable>[A-Z]+_\w+)\))?")
# Other defaults, such as "DATA-DIR/audit.log" or "as the folder is", are explanations that a file cannot hold.
LITERAL_DEFAULT = re.compile(r"[a-z0-9.*]+")


@dataclasses.dataclass
class Option:
    heading: str
    term: str  # as in "--port PORT"
    text: str
    default: str
    variable: str

    @property
    def key(self) -> str:
        return self.term.split()[0].removeprefix("--")

    @property
    def value_name(self) -> str:
        """Empty for a switch."""
        return self.term.partition(" ")[2]

    @property
    def sentences(self) -> str:
        return f"{self.text}. Default: {self.default}." if self.default else f"{self.text}."


def options_of(command: Help) -> list[Option]:
    options = []
    for heading, rows in command.sections.items():
        for term, description in rows.items():
            parts = DESCRIPTION.fullmatch(description)
            assert parts, description
            options.append(Option(heading, term, parts["text"], parts["default"] or "", parts["variable"] or ""))
    return options


def settings_of(binary: pathlib.Path) -> list[Option]:
    """The options of `stator serve` that a file can set."""
    return [option for option in options_of(read_help(binary, ("serve",))) if option.variable and option.key != "config"]


def manual_row(setting: Option) -> str:
    default = setting.default or ("none" if setting.value_name else "off")
    return f"| {code(setting.term)} | `{setting.variable}` | {prose(default)} | {prose(setting.text)} |\n"


def manual(source: str, settings: list[Option]) -> str:
    placed = {heading for table in MANUAL_TABLE.finditer(source) for heading in table["headings"].split(", ")}
    if different := placed ^ {setting.heading for setting in settings}:
        raise ValueError(f"the help and the markers in {MANUAL.name} disagree on {sorted(different)}: give each heading a table")

    def table(found: re.Match[str]) -> str:
        rows = [manual_row(setting) for setting in settings if setting.heading in found["headings"].split(", ")]
        return found["marker"] + "| Setting | Variable | Default | Description |\n|---|---|---|---|\n" + "".join(rows)

    return MANUAL_TABLE.sub(table, source)


def roff(text: str) -> str:
    """Escapes a line of text, and prints what is between backticks in bold."""
    escaped = re.sub(r"`([^`]*)`", r"\\fB\1\\fR", text.replace("\\", r"\e").replace("-", r"\-"))
    return rf"\&{escaped}" if escaped.startswith((".", "'")) else escaped


def man_commands(binary: pathlib.Path, command: Help) -> str:
    text = ""
    for name, summary in command.commands.items():
        below = read_help(binary, (*command.words, name)).commands
        text += f".TP\n.B {roff(name)}\n{roff(summary)}.\n"
        if below:
            text += roff(f"Subcommands: {', '.join(f'`{one}`' for one in below)}.") + "\n"
    return text


def man_options(command: Help) -> str:
    text, heading = "", ""
    for option in options_of(command):
        if option.heading != heading:
            heading = option.heading
            text += f".SS {heading}\n"
        term = re.sub(r"(?<![^ ])(-[\w-]+)", r"`\1`", option.term)
        text += f".TP\n{roff(term)}\n{roff(option.sentences)}\n"
    return text


def man_page(source: str, binary: pathlib.Path) -> str:
    def section(found: re.Match[str]) -> str:
        command = read_help(binary, tuple(found["words"].split()))
        return found["marker"] + (man_commands(binary, command) if found["kind"] == "commands" else man_options(command))

    return MAN_SECTION.sub(section, source)


def toml_entry(setting: Option) -> str:
    """A comment, and an assignment that is commented out. It has the default, or else a placeholder."""
    if not setting.value_name:
        comment, value = f"{setting.text}.", "false"
    elif LITERAL_DEFAULT.fullmatch(setting.default):
        comment, value = f"{setting.text}.", setting.default if setting.default.isdigit() else f'"{setting.default}"'
    else:
        comment, value = setting.sentences, f'"{setting.value_name}"'
    if "|" in setting.value_name:
        comment += f" Values: {setting.value_name.replace('|', ', ')}."
    lines = textwrap.fill(comment, 100, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False)
    return f"\n{lines}\n#{setting.key} = {value}\n"


def service_file(source: str, settings: list[Option]) -> str:
    """All that precedes the first heading is handwritten. A setting that is assigned there is not repeated."""
    text = source.partition("\n# --- ")[0]
    assigned = re.findall(r"^([\w-]+) = ", text, re.MULTILINE)
    for heading in dict.fromkeys(setting.heading for setting in settings):
        text += f"\n# --- {heading} ---\n"
        text += "".join(toml_entry(setting) for setting in settings if setting.heading == heading and setting.key not in assigned)
    return text


def files(binary: pathlib.Path) -> dict[pathlib.Path, str]:
    settings = settings_of(binary)
    return {
        MANUAL: manual(MANUAL.read_text(), settings),
        MAN_PAGE: man_page(MAN_PAGE.read_text(), binary),
        SERVICE_FILE: service_file(SERVICE_FILE.read_text(), settings),
    }


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", nargs="?", type=pathlib.Path, default=ROOT / "build/release/stator")
    for path, content in files(parser.parse_args().binary.absolute()).items():
        path.write_text(content)
