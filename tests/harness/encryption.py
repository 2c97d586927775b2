"""The flags of an encrypted server or cluster. Its master key has to be outside the data folder, so tests share one."""

import pathlib
import shutil

from harness.server import ROOT

KEY_FILE = ROOT / "tests/data/master_key.txt"
MASTER_KEY = ["--master-key", f"file:{KEY_FILE}"]
ENCRYPTED = ["--encrypt-data", "on", *MASTER_KEY]


def put_key_inside(*folders: pathlib.Path) -> None:
    """Makes folders that were encrypted with that key look as if version 0.2.0 had encrypted them with its default key."""
    for folder in folders:
        shutil.copy(KEY_FILE, folder / "master.key")
