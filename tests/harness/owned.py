"""What a test starts for itself: nothing of it is left afterwards."""

import contextlib


@contextlib.contextmanager
def ended_after(request):
    """The list to put it in, whose logs are shown where the test fails; each one's end() is called after the test."""
    made = []
    request.node.stator_servers = made
    try:
        yield made
    finally:
        for one in made:
            one.end()
