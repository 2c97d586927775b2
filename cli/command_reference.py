"""Writes docs/reference/commands.md from the help that the commands print.

    python3 cli/command_reference.py [BINARY]

The layout of the help is Stator's own (cli/options/command_help.cpp), so the page does not depend on the version of CLI11.
"""

import argparse
import dataclasses
import pathlib
import re
import subprocess
import textwrap
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/commands.md"
INTRODUCTION = """\
# Commands

This page lists every command of `stator` with its arguments and options. `stator COMMAND --help` prints the same
information, and `python3 cli/command_reference.py` generates this page from it.

In a description, square brackets enclose the default, and a name such as `AWS_PROFILE` is the environment variable that
sets the option. [Configuration](configuration.md) explains the settings, and how commands find their server."""
# Most commands have one of two groups of options that select a server. The page shows each once, as the command here has it.
SHARED_OPTIONS = {"API port": ("sql",), "admin port": ("user", "list")}
SETTINGS_OF_NODES = "(for all nodes, stored in the folder)"
# A description begins after two spaces or on the next line, and its further lines are indented more than a term.
ROW = re.compile(r"^  (\S+(?: \S+)*)(.*(?:\n   .*)*)", re.MULTILINE)

Rows = dict[str, str]


@dataclasses.dataclass
class Help:
    words: tuple[str, ...]
    summary: str
    usage: str
    commands: Rows = dataclasses.field(default_factory=dict)
    sections: dict[str, Rows] = dataclasses.field(default_factory=dict)
    notes: list[str] = dataclasses.field(default_factory=list)
    examples: str = ""


def read_help(binary: pathlib.Path, words: tuple[str, ...]) -> Help:
    # The usage line repeats the program's first argument, which must not be a path of this machine.
    done = subprocess.run(["stator", *words, "--help"], executable=binary, stdout=subprocess.PIPE, text=True, check=True)
    summary, usage, *paragraphs = done.stdout.strip().split("\n\n")
    found = Help(words, summary, usage.removeprefix("Usage: "))
    for paragraph in paragraphs:
        heading, _, body = paragraph.partition(":\n")
        rows = {term: " ".join(description.split()) for term, description in ROW.findall(body) if term != "-h, --help"}
        if not body:
            found.notes.append(paragraph)
        elif heading == "Examples":
            found.examples = textwrap.dedent(body)
        elif all(term[0].islower() for term in rows):
            found.commands |= rows
        else:
            found.sections[heading] = rows
    return found


def prose(text: str) -> str:
    """Marks options and variables as code, and escapes what Markdown would interpret."""

    def marked(match: re.Match[str]) -> str:
        return match["code"] or (f"`{match['name']}`" if match["name"] else f"&#{ord(match[0])};")

    return re.sub(r"(?P<code>`[^`]*`)|(?P<name>--[a-z][\w=-]*|\b[A-Z]+_\w+)|[*|<\\]", marked, text)


def code(text: str) -> str:
    """GitHub and MkDocs disagree on how to escape a bar between backticks in a table."""
    return f"<code>{text.replace('|', '&#124;')}</code>" if "|" in text else f"`{text}`"


def link(words: tuple[str, ...]) -> str:
    return f"[`{words[-1]}`](#stator-{'-'.join(words)})"


def table(heading: str, rows: Rows) -> str:
    return "\n".join([f"| {heading} | Description |", "|---|---|", *(f"| {term} | {prose(text)} |" for term, text in rows.items())])


def option_table(heading: str, rows: Rows) -> str:
    return table(heading, {code(term): text for term, text in rows.items()})


def options_of(command: Help, shared: dict[str, Rows]) -> Iterator[str]:
    """Tables of the command's own options, and then links to those that are described elsewhere."""
    is_serve = command.words == ("serve",)
    settings: list[str] = []
    elsewhere: list[str] = []
    for heading, rows in command.sections.items():
        own = rows
        for port, options in shared.items():
            if options.items() <= rows.items():
                own = {term: text for term, text in rows.items() if term not in options}
                elsewhere.append(f"It takes the [options for the {port}](#options-for-the-{port.lower().replace(' ', '-')}).")
        if heading.endswith(SETTINGS_OF_NODES) or is_serve:
            settings += [code(term[term.index("--") :].split()[0]) for term in rows]
        elif own:
            yield option_table(heading, own)
    if settings:
        purpose = "are described with the configuration" if is_serve else "apply to all nodes, and are stored in the folder"
        sentence = f"These [settings](configuration.md#stator-serve) {purpose}: {', '.join(settings)}."
        yield textwrap.fill(sentence, 120, break_on_hyphens=False)
    yield from elsewhere


def paragraphs_of(binary: pathlib.Path, words: tuple[str, ...], shared: dict[str, Rows], inherited: str = "") -> Iterator[str]:
    """The command and all commands below it. They do not repeat the examples that they have `inherited`."""
    command = read_help(binary, words)
    if words:
        yield f"{'#' * (len(words) + 1)} stator {' '.join(words)}"
        yield f"{prose(command.summary)}."
    yield f"```text\n{command.usage}\n```"
    if command.commands:
        yield table("Command", {link((*words, name)): summary for name, summary in command.commands.items()})
    yield from options_of(command, shared)
    yield from map(prose, command.notes)
    if command.examples != inherited:
        yield f"For example:\n\n```text\n{command.examples}\n```"
    for name in command.commands:
        yield from paragraphs_of(binary, (*words, name), shared, command.examples)


def page(binary: pathlib.Path) -> str:
    shared = {port: read_help(binary, words).sections["Server"] for port, words in SHARED_OPTIONS.items()}
    paragraphs = [INTRODUCTION, *paragraphs_of(binary, (), shared)]
    for port, options in shared.items():
        purpose = f"These options select the server for the commands that connect to its {port}."
        paragraphs += [f"## Options for the {port}", purpose, option_table("Options", options)]
    return "\n\n".join(paragraphs) + "\n"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", nargs="?", type=pathlib.Path, default=ROOT / "build/release/stator")
    PAGE.write_text(page(parser.parse_args().binary.absolute()))
