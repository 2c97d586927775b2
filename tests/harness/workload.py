"""The interface of clients that work while a test injects faults: start, stop and check."""

import contextlib
import itertools
import threading
import time

from botocore.exceptions import BotoCoreError, ClientError

from harness.waiting import wait_until


@contextlib.contextmanager
def ignoring_outages():
    """Leaves the block if a node is unreachable or responds with a 5xx status. Other errors fail the test."""
    try:
        yield
    except ClientError as error:
        if error.response["ResponseMetadata"]["HTTPStatusCode"] < 500:
            raise
    except BotoCoreError:
        pass


class Workload:
    """A subclass adds its clients with repeat(), counts their `responses`, and implements check()."""

    pause_s = 0.002  # between two steps of a client
    enough = 60  # responses that show progress

    def __init__(self, cluster, table, say=print):
        self.cluster, self.table, self.tables, self.say = cluster, table, [table], say
        self.responses = 0
        self.stopping = threading.Event()
        self._threads, self._errors = [], []

    def repeat(self, step, *arguments):
        """Adds a thread that calls step(*arguments, turn), with turns from 1. An exception in it fails the test."""

        def run():
            try:
                for turn in itertools.takewhile(lambda _: not self.stopping.wait(self.pause_s), itertools.count(1)):
                    step(*arguments, turn)
            except Exception as error:  # noqa: BLE001 - the test's thread raises it
                self._errors.append(error)

        self._threads.append(threading.Thread(target=run, daemon=True))

    def start(self):
        for thread in self._threads:
            thread.start()
        return self

    def stop(self):
        self.stopping.set()
        for thread in self._threads:
            thread.join()
        if self._errors:
            raise self._errors[0]

    def check(self):
        """Compares the cluster with what the clients saw. They have stopped, and all nodes run."""
        raise NotImplementedError

    def raise_errors(self):
        """Fails if a node has ended by itself, or a client has failed."""
        if self.cluster:
            self.cluster.check()
        if self._errors:
            raise self._errors[0]

    def wait_for_progress(self, count=None):
        goal = self.responses + (count or self.enough)

        def is_reached():
            self.raise_errors()
            return self.responses >= goal

        wait_until(is_reached, lambda: f"{goal - self.responses} more responses")

    def around(self, _what, event, seconds):
        """Causes the event, and requires progress while its effect lasts. Takes at least `seconds`."""
        begun = time.monotonic()
        event()
        self.wait_for_progress()
        time.sleep(max(0, begun + seconds - time.monotonic()))

    @contextlib.contextmanager
    def running(self):
        """Runs during the block, with progress before and after it, and is then checked."""
        self.start()
        try:
            self.wait_for_progress()
            yield self
            if self.cluster:
                self.cluster.wait_until_whole()
            self.wait_for_progress()
        finally:
            self.stop()
        self.check()
