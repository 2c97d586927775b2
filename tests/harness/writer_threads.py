"""Threads that write to a cluster until a test stops them."""

import abc
import itertools
import random
import threading

from harness.balanced import balanced_client

PAUSE_S = 0.002


class WriterThreads(abc.ABC):
    """The constructor starts the threads, so a subclass calls it last."""

    def __init__(self, cluster, table, seed, writers):
        self.cluster, self.table = cluster, table
        self._turns = itertools.count()
        self._stop = threading.Event()
        self._threads = [
            threading.Thread(target=self._run, args=(number, random.Random(seed + number)), daemon=True) for number in range(writers)
        ]
        for thread in self._threads:
            thread.start()

    @abc.abstractmethod
    def _write(self, client, number, turn, draw):
        """Makes one change for writer `number`. `turn` counts that writer's changes from 1."""

    def _run(self, number, draw):
        client = balanced_client(self.cluster, self._turns)
        for turn in itertools.count(1):
            if self._stop.wait(PAUSE_S):
                return
            self._write(client, number, turn, draw)

    def finish(self):
        self._stop.set()
        for thread in self._threads:
            thread.join()
