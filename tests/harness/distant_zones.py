"""Delays the packets between nodes, but not those between a client and its node. Needs root and `ip`."""

import contextlib
import os

from harness.networks import run, steady_network, why_not
from harness.packet_delay import DEVICE, MTU_MAX, delaying_device

SUBNET = "127.9.0"


@contextlib.contextmanager
def distant_zones(round_trip_ms):
    """Moves this thread, and what it starts, into a network in which the addresses of SUBNET are this far apart."""
    outside = os.readlink("/proc/thread-self/ns/net")
    with steady_network():
        assert os.readlink("/proc/thread-self/ns/net") != outside, why_not() or "no network namespace could be made"
        with delaying_device(round_trip_ms / 2):
            for command in (
                f"link set {DEVICE} up mtu {MTU_MAX} txqueuelen 10000",  # few packets keep the delaying process cheap
                f"address add {SUBNET}.100/32 dev {DEVICE}",
                f"route add default dev {DEVICE} src {SUBNET}.100 table 9",
                # The subnet is local, so its rule has to come before the table of local addresses.
                f"rule add pref 9 iif lo to {SUBNET}.0/24 table 9",
                "rule add pref 10 table local",
                "rule del pref 0",
            ):
                run("ip", *command.split())
            yield
