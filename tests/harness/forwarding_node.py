"""A node of a cluster in the place of the tests' single process. It leads only a third of the partitions, so it has to forward most
requests to other processes."""

from harness.server import Server


class ForwardingNode(Server):
    """Only for requests and metrics: the cluster starts and stops the process."""

    def __init__(self, cluster):
        super().__init__(watched=False)
        self._cluster = cluster
        cluster.wait_until_whole()
        node = cluster.node(1)
        self.port, self.admin_port = node["port"], node["admin_port"]
        self.admin_headers = dict

    def alive(self):
        """A node that has ended is not replaced, so this raises instead of returning False."""
        self.check()
        return True

    def check(self):
        self._cluster.check()

    def log_tail(self):
        return self._cluster.log_tail()
