"""Waiting for what a test can ask for but is not told."""

import time

INTERVAL_S = 0.02


def wait_until(condition, what, seconds=50):
    """The default is below the minute after which the server's timers would hide a lost wake-up."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"not within {seconds} s: {what}"
        time.sleep(INTERVAL_S)
