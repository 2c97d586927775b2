"""The one way in which tests wait for something that they can only poll."""

import time

# A deadline only ends a test that hangs, so it is far longer than a busy machine needs. Processes and sockets get it too.
DEADLINE_S = 180
# The backup planner also runs once a minute without being woken. A wait that has to notice a lost wake-up must end before that.
WAKE_UP_DEADLINE_S = 50
INTERVAL_S = 0.02
# Asking whether a cluster is whole costs tens of milliseconds of CPU time, which the nodes need to become so.
WHOLE_INTERVAL_S = 0.15


def wait_until(condition, what, seconds=DEADLINE_S, interval=INTERVAL_S):
    """Returns the first true value of condition(). `what` is the text for a failure, or a function that returns it."""
    end = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < end, f"not within {seconds} s: {what() if callable(what) else what}"
        time.sleep(interval)
    return value


def during(seconds, interval=0):
    """Repeats the body of a `for` loop for so long, and at least once: to keep up a load, or to see that nothing changes."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(interval)
        yield
