"""Makes the syncs of one server slow, or lets them hang (tests/slow_sync/slow_sync.cpp)."""

import contextlib
import pathlib
from collections.abc import Iterator

from harness.files import replace_text
from harness.server import BINARY

LIBRARY = BINARY.parent / "tests/libslow_sync.so"
HANG_MS = 10**9


class SlowDisk:
    """Start the server with `environment`. The delay is kept in `file`."""

    def __init__(self, file: pathlib.Path) -> None:
        assert LIBRARY.exists(), f"{LIBRARY} is missing: build the target slow_sync"
        self._file = file
        self.environment = {"LD_PRELOAD": str(LIBRARY), "SLOW_SYNC_FILE": str(file)}

    @contextlib.contextmanager
    def delayed(self, milliseconds: int) -> Iterator[None]:
        replace_text(self._file, str(milliseconds))
        try:
            yield
        finally:
            self._file.unlink()
