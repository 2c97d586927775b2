"""Delays the packets between nodes, but not those between a client and its node. Needs root and `ip`.

Not every kernel has netem, so the packets are routed to a TUN device, and a process returns them after the delay.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import subprocess
import sys
import time

from harness.networks import run, steady_network, why_not

DEVICE = "zones"
SUBNET = "127.9.0"
MTU = 65000  # few packets keep the delaying process cheap
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


@contextlib.contextmanager
def distant_zones(round_trip_ms):
    """Moves this thread, and what it starts, into a network in which the addresses of SUBNET are this far apart."""
    outside = os.readlink("/proc/thread-self/ns/net")
    with steady_network(), open("/dev/net/tun", "r+b", buffering=0) as device:
        assert os.readlink("/proc/thread-self/ns/net") != outside, why_not() or "no network namespace could be made"
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
        for name, value in {"all/route_localnet": 1, "all/accept_local": 1, "all/rp_filter": 0, f"{DEVICE}/rp_filter": 0}.items():
            with open(f"/proc/sys/net/ipv4/conf/{name}", "w") as setting:
                setting.write(str(value))
        for command in (
            f"link set {DEVICE} up mtu {MTU} txqueuelen 10000",
            f"address add {SUBNET}.100/32 dev {DEVICE}",
            f"route add default dev {DEVICE} src {SUBNET}.100 table 9",
            # The subnet is local, so its rule has to come before the table of local addresses.
            f"rule add pref 9 iif lo to {SUBNET}.0/24 table 9",
            "rule add pref 10 table local",
            "rule del pref 0",
        ):
            run("ip", *command.split())
        arguments = ["nice", "-n", "-20", sys.executable, "-m", __name__, str(round_trip_ms / 2000)]
        with subprocess.Popen(arguments, stdin=device, stdout=subprocess.PIPE, cwd=os.path.dirname(os.path.dirname(__file__))) as process:
            try:
                assert process.stdout.readline(), "the delaying process did not start"
                yield
            finally:
                process.kill()


def delay_packets(device, seconds):
    parent = os.getppid()
    waiting = collections.deque()  # TCP's windows bound it
    while os.getppid() == parent:
        if select.select([device], [], [], max(waiting[0][0] - time.monotonic(), 0) if waiting else 1)[0]:
            waiting.append((time.monotonic() + seconds, os.read(device, MTU)))
        if waiting and waiting[0][0] <= time.monotonic():
            os.write(device, waiting.popleft()[1])


if __name__ == "__main__":
    print("ready", flush=True)
    delay_packets(sys.stdin.fileno(), float(sys.argv[1]))
