"""Holds up a server's threads of one name outside any disk call (tests/thread_trap/thread_trap.cpp)."""

import contextlib
import mmap
import pathlib
from collections.abc import Iterator

from harness.server import BINARY

LIBRARY = BINARY.parent / "tests/libthread_trap.so"
OPEN, SLEEP, SPIN = range(3)
MODE = 0
NAME = slice(8, 24)


class ThreadTrap:
    """Add `environment` to that of the server. Both sides map `file`."""

    def __init__(self, file: pathlib.Path) -> None:
        assert LIBRARY.exists(), f"{LIBRARY} is missing: build the target thread_trap"
        file.write_bytes(bytes(NAME.stop))
        with file.open("r+b") as opened:
            self._memory = mmap.mmap(opened.fileno(), 0)
        self._fields = memoryview(self._memory).cast("q")
        self.environment = {"LD_PRELOAD": str(LIBRARY), "THREAD_TRAP_FILE": str(file)}

    @contextlib.contextmanager
    def holding(self, thread_name: str, *, spins: bool = False) -> Iterator[None]:
        self._memory[NAME] = thread_name.encode().ljust(NAME.stop - NAME.start, b"\0")
        self._fields[MODE] = SPIN if spins else SLEEP
        try:
            yield
        finally:
            self._fields[MODE] = OPEN
