"""The one way in which tests wait for something that they can only poll."""

import time

# A deadline only ends a test that hangs, so it is far longer than a busy machine needs. Processes and sockets get it too.
DEADLINE_S = 180
# The backup planner also runs once a minute without being woken. A wait that has to notice a lost wake-up must end before that.
WAKE_UP_DEADLINE_S = 50
# A poll can cost tens of milliseconds of CPU time, which the awaited work needs. So the interval grows with the wait.
INTERVAL_S, INTERVAL_MAX_S = 0.02, 0.2


def wait_until(condition, what, seconds=DEADLINE_S, interval=None):
    """Returns the first true value of condition(). `what` is the text for a failure, or a function that returns it."""
    start = time.monotonic()
    while not (value := condition()):
        waited = time.monotonic() - start
        assert waited < seconds, f"not within {seconds} s: {what() if callable(what) else what}"
        time.sleep(min(max(INTERVAL_S, waited / 8), INTERVAL_MAX_S) if interval is None else interval)
    return value


def during(seconds, interval=0):
    """Repeats the body of a `for` loop for so long, and at least once: to keep up a load, or to see that nothing changes."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(interval)
        yield
