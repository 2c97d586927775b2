"""A server's process: started, asked until it answers, watched, and stopped by its own id."""

import contextlib
import ctypes
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from comparison import shared

START_TIMEOUT_S = 300.0  # with 10,000,000 items there may be much to read
STOP_TIMEOUT_S = 30.0
POLL_S = 0.002


def say(text: str) -> None:
    """How far it is: the tables alone go to standard output."""
    print(text, file=sys.stderr, flush=True)


@contextlib.contextmanager
def undisturbed() -> Iterator[None]:
    """A second Ctrl-C does not keep servers from being stopped."""
    former = signal.signal(signal.SIGINT, signal.SIG_IGN)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, former)


class Failed(Exception):
    """A server, or a request to it, did not do what was asked; the text says why."""


def run_script(main: Callable[[], None]) -> None:
    """Reports an expected failure in one line, without a traceback."""
    try:
        main()
    except (Failed, FileNotFoundError) as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)


def processor_ms(pid: int) -> float:
    """From the process's clock: the ticks of /proc are too coarse for an idle node."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise Failed(f"process {pid} has ended")
    return 1000 * time.clock_gettime(clock.value)


class Process:
    def __init__(self, command: Sequence[str], log: pathlib.Path) -> None:
        """In a session of its own: Ctrl-C reaches the comparison, which then stops it."""
        self._log = log
        with open(log, "ab") as output:
            self._process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, start_new_session=True
            )

    @property
    def pid(self) -> int:
        return self._process.pid

    def wait_for(self, answers: Callable[[], bool]) -> float:
        """Returns the seconds until `answers` was true."""
        begun = time.monotonic()
        while not answers():
            self.check()
            if time.monotonic() - begun > START_TIMEOUT_S:
                raise Failed(f"no answer within {START_TIMEOUT_S:.0f} s of its start")
            time.sleep(POLL_S)
        return time.monotonic() - begun

    def check(self) -> None:
        if self._process.poll() is not None:
            raise Failed(f"it ended with {self._process.returncode}: {self.last_words()}")

    def last_words(self) -> str:
        lines = [line.strip() for line in self._log.read_text(errors="replace").splitlines() if line.strip()]
        return " / ".join(lines[-3:])[-500:] or "it printed nothing"

    def processor_seconds(self) -> float:
        self.check()
        return shared.processor_seconds(self.pid)

    def memory_bytes(self) -> int:
        self.check()
        return shared.memory_bytes(self.pid)

    def written_bytes(self) -> int:
        """What it has caused to be written to the disk."""
        self.check()
        fields = dict(line.split(": ") for line in pathlib.Path(f"/proc/{self.pid}/io").read_text().splitlines())
        return int(fields["write_bytes"])

    def stop(self) -> None:
        if self._process.poll() is not None:
            return
        with undisturbed():
            self._process.send_signal(signal.SIGTERM)
            try:
                self._process.wait(STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self.kill()

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()
