"""A TUN device that returns each packet after a delay, because not every kernel has netem. Needs root and `ip`."""

import collections
import contextlib
import fcntl
import os
import pathlib
import select
import struct
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence

DEVICE = "delay"
MTU_MAX = 65000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


@contextlib.contextmanager
def delaying_device(delay_ms: float, within: Sequence[str] = ()) -> Iterator[None]:
    """DEVICE and its routes exist during the block. `within` are the words that run a command in another network."""
    arguments = [*within, "nice", "-n", "-20", sys.executable, "-m", __name__, str(delay_ms / 1000)]
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, cwd=pathlib.Path(__file__).parents[1]) as process:
        try:
            assert process.stdout and process.stdout.readline(), "the delaying process did not start"
            yield
        finally:
            process.kill()


def create_device() -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    # The packets come back with a local source, and may have to leave through another device.
    settings = {"all/route_localnet": 1, "all/accept_local": 1, "all/rp_filter": 0, f"{DEVICE}/rp_filter": 0, f"{DEVICE}/forwarding": 1}
    for name, value in settings.items():
        pathlib.Path(f"/proc/sys/net/ipv4/conf/{name}").write_text(str(value))
    return device


def delay_packets(device: int, seconds: float) -> None:
    parent = os.getppid()
    waiting: collections.deque[tuple[float, bytes]] = collections.deque()  # TCP's windows bound it
    while os.getppid() == parent:
        if select.select([device], [], [], max(waiting[0][0] - time.monotonic(), 0) if waiting else 1)[0]:
            waiting.append((time.monotonic() + seconds, os.read(device, MTU_MAX)))
        if waiting and waiting[0][0] <= time.monotonic():
            os.write(device, waiting.popleft()[1])


if __name__ == "__main__":
    created = create_device()
    print("ready", flush=True)
    delay_packets(created, float(sys.argv[1]))
