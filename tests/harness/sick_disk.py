"""Makes the reads, the writes or the file creations of one server slow, or lets them hang or fail (tests/sick_disk/sick_disk.cpp)."""

import mmap
import pathlib
from collections.abc import Mapping

from harness.server import BINARY

LIBRARY = BINARY.parent / "tests/libsick_disk.so"
CALLS = ("reads", "writes", "creations")
HANG_MS = 10**9


class SickDisk:
    """Start the server with `environment`, which includes `other_environment` and its preloaded libraries. Both sides map `file`."""

    def __init__(self, file: pathlib.Path, other_environment: Mapping[str, str]) -> None:
        assert LIBRARY.exists(), f"{LIBRARY} is missing: build the target sick_disk"
        file.write_bytes(bytes(2 * 8 * len(CALLS)))
        with file.open("r+b") as opened:
            self._fields = memoryview(mmap.mmap(opened.fileno(), 0)).cast("q")
        libraries = f"{LIBRARY} {other_environment.get('LD_PRELOAD', '')}"
        self.environment = {**other_environment, "LD_PRELOAD": libraries, "SICK_DISK_FILE": str(file)}

    def sicken(self, calls: str, *, delay_ms: int = 0, error: int = 0) -> None:
        """Each of the `calls` waits so long, and then fails with the `error` unless that is 0."""
        first = 2 * CALLS.index(calls)
        self._fields[first], self._fields[first + 1] = delay_ms, error

    def heal(self) -> None:
        for calls in CALLS:
            self.sicken(calls)
