"""Writes measured tables into a page, between the two marks of a section."""

import pathlib
import textwrap

COLUMNS = 120


class NoSection(Exception):
    """The page has no marks of this name, or not in their order."""


def replaced(page: str, name: str, text: str) -> str:
    """The page with `text` instead of what stands between `<!-- NAME -->` and `<!-- end of NAME -->`."""
    before, first, rest = page.partition(f"<!-- {name} -->\n")
    _, last, after = rest.partition(f"<!-- end of {name} -->")
    if not first or not last:
        raise NoSection(f"the page lacks the lines <!-- {name} --> and <!-- end of {name} -->")
    return f"{before}{first}\n{text.strip()}\n\n{last}{after}"


def wrapped(text: str) -> str:
    """Its paragraphs in lines as long as the page's others; tables and headings stay."""
    parts = text.split("\n\n")
    return "\n\n".join(
        part if part.startswith(("|", "#")) else textwrap.fill(part, COLUMNS, break_long_words=False, break_on_hyphens=False) for part in parts
    )


def write(name: str, text: str, page: pathlib.Path) -> None:
    page.write_text(replaced(page.read_text(), name, wrapped(text)))
