"""Makes small stores behave like ones that are far larger than memory: rows soon move to table files, the server's cache of open tables
keeps evicting them, few blocks are cached (tests/small_buffers), and no file stays in the page cache (cold_disk.py)."""

import pathlib

from harness import cold_disk
from harness.server import BINARY

LIBRARY = BINARY.parent / "tests/libsmall_buffers.so"
READ_MICROS = 100


class ColdStore(cold_disk.ColdDisk):
    """Start any number of servers with `environment`. Their stores are cold within `with store.cold():`."""

    def __init__(self, file: pathlib.Path) -> None:
        assert LIBRARY.exists(), f"{LIBRARY} is missing: build the target small_buffers"
        super().__init__(file)
        self.environment = {"LD_PRELOAD": f"{cold_disk.LIBRARY} {LIBRARY}", "SLOW_READ_FILE": str(file)}

    def cold(self):
        return self.delayed(READ_MICROS)
