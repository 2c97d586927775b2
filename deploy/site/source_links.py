"""A hook of MkDocs. The site holds only docs/, so a link to another file of the repository becomes plain text there."""

import posixpath
import re
from typing import Any

RELATIVE_LINK = re.compile(r"(?<!!)\[([^\[\]]+)\]\((\.\./[^)\s]+)\)")


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    def on_site(link: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(posixpath.dirname(page.file.src_uri), link[2]))
        return link[1] if target.startswith("../") else link[0]

    return RELATIVE_LINK.sub(on_site, markdown)
