"""A single process or three nodes, encrypted and paired with a second region, whose folders can be saved and put back."""

import os
import shutil

from harness.commands import run
from harness.encryption import ENCRYPTED
from harness.nodes import Nodes, Place
from harness.ports import free_ports
from harness.regions import EAST, WEST, Region, client_of
from harness.server import ServerDied
from harness.waiting import wait_until

# With this memory, the large writes of site_data.py fill write buffers, so that table files are written before a kill too.
SETTINGS = [*ENCRYPTED, "--scrub-rate", "1000", "--vector-graph-min", "10", "--memory", "256MB"]
# Seconds between writes to the archive. With RARELY, changes stay in the change log alone.
OFTEN, RARELY = 1, 3600


class Site:
    """All folders are in `root`. A saved copy always comes back to the same path, since folders know each other's addresses."""

    def __init__(self, folder):
        self.root = folder / "running"
        self.saved = folder / "saved"
        self.root.mkdir()
        self.peer = Region(WEST, data_dir=self.root / "peer", args=ENCRYPTED)

    def save(self):
        shutil.copytree(self.root, self.saved)

    def put_back(self):
        self.end()
        shutil.rmtree(self.root)
        shutil.copytree(self.saved, self.root)
        for path in self.log_paths():
            path.write_bytes(b"")

    def start_peer(self):
        self.peer.start()

    def pair(self):
        admin = ["--admin", f"http://127.0.0.1:{self.address()[1]}"]
        self.peer.run("region", "add", "-", stdin=run("region", "show", *admin).stdout)
        added = run("region", "add", "-", *admin, answer=self.peer.description())
        assert added.returncode == 0, added.stdout
        wait_until(lambda: self.peer.pairs()[EAST]["state"] == "connected", "the regions are connected")


class SingleSite(Site):
    def __init__(self, folder):
        super().__init__(folder)
        self.folder = self.root / "data"
        self.server = Region(EAST, data_dir=self.folder, args=SETTINGS)

    def start(self, archive_interval=OFTEN):
        self.server.env = os.environ | {"STATOR_ARCHIVE_INTERVAL": str(archive_interval)}
        self.server.start()

    def starts(self):
        """False if the process exits with an error instead."""
        try:
            self.start()
        except ServerDied:
            if self.server.process.returncode <= 0:  # a crash, a silent exit or a start that hangs
                raise
            return False
        return True

    def stop(self):
        assert self.server.stop() == 0

    def kill(self):
        self.server.kill()

    def end(self):
        self.server.end()
        self.peer.end()

    def address(self):
        return self.server.port, self.server.admin_port

    def client(self, service="dynamodb"):
        return self.server.client(service)

    def log_paths(self):
        return [self.server.log_path, self.peer.log_path]

    def log(self):
        return self.server.log_path.read_text(errors="replace")

    def log_tail(self):
        return self.server.log_tail()


class ClusterSite(Site):
    """The archive is shared, so it is in no node's folder."""

    def __init__(self, folder):
        super().__init__(folder)
        shared = [*SETTINGS, "--archive", str(self.root / "archive"), "--region", EAST]
        self.nodes = Nodes([
            Place(self.root / f"node-{number}", folder / f"node-{number}.log", args=[*shared, "--region-addr", f"127.0.0.1:{port}"])
            for number, port in enumerate(free_ports(3), 1)
        ])

    def launch(self, *numbers, archive_interval=OFTEN):
        for number in numbers:
            self.nodes.places[number - 1].environment = {"STATOR_ARCHIVE_INTERVAL": str(archive_interval)}
            self.nodes.launch(number)

    def start(self, archive_interval=OFTEN):
        if self.nodes.processes:
            self.launch(*self.nodes.numbers, archive_interval=archive_interval)
            self.nodes.wait_until_whole()
        else:
            for place in self.nodes.places:
                place.environment = {"STATOR_ARCHIVE_INTERVAL": str(archive_interval)}
            self.nodes.start()

    def stop(self):
        self.nodes.wait_until_whole()  # so that each node has everything, and damage to any of them matters
        self.nodes.terminate(*self.nodes.numbers)

    def kill(self):
        self.nodes.wait_until_whole()
        self.nodes.kill(*self.nodes.numbers)

    def end(self):
        self.nodes.end()
        self.peer.end()

    def address(self):
        return self.nodes.places[0].port, self.nodes.places[0].admin_port

    def client(self, service="dynamodb", number=1):
        """It retries as an SDK does, since leaders change while nodes start."""
        return client_of(f"http://127.0.0.1:{self.nodes.places[number - 1].port}", EAST, service, attempts=8)

    def log_paths(self):
        return [*map(self.nodes.log_path, self.nodes.numbers), self.peer.log_path]

    def log_tail(self):
        return self.nodes.log_tail()
