"""Gives the build backend of pyproject.toml the version that deploy/version prints."""

from __future__ import annotations

import pathlib
import re
import subprocess
import sys
from collections.abc import Mapping
from typing import Any

TOP = pathlib.Path(__file__).resolve().parents[2]


def dynamic_metadata(field: str, settings: Mapping[str, Any]) -> str:
    if field != "version" or settings:
        raise ValueError("this gives the version, and takes no settings")
    if not sys.platform.startswith("linux"):  # the script needs a shell and GNU's date
        return str(re.findall(r"project\(stator VERSION ([\d.]+)", (TOP / "CMakeLists.txt").read_text("utf-8"))[0])
    return subprocess.run([TOP / "deploy/version"], check=True, capture_output=True, text=True).stdout.strip()
