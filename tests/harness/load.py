"""Writers with ledgers on a cluster, spread over its nodes, while a test does something to it."""

import threading

from harness.ledger import Writer, compare, wait_for_answers

WRITERS = 6
ANSWERS_BETWEEN_KILLS = 200


class Load:
    """Runs from its making to finish()."""

    def __init__(self, cluster, table):
        self.cluster = cluster
        self.table = table
        self.stop = threading.Event()
        clients = [cluster.client(number, connections=WRITERS) for number in cluster.numbers]
        self.writers = [Writer(n, clients[n % len(clients)], table, self.stop) for n in range(WRITERS)]
        for writer in self.writers:
            writer.start()

    def wait_for_answers(self, count=ANSWERS_BETWEEN_KILLS):
        wait_for_answers(self.cluster, self.writers, count)

    def finish(self):
        self.stop.set()
        for writer in self.writers:
            writer.join()
        assert [writer.wrong for writer in self.writers if writer.wrong] == []

    def compare_on_each_node(self, progress):
        for number in self.cluster.numbers:
            compare(self.cluster.client(number), self.table, self.writers, progress, replicated=True)
