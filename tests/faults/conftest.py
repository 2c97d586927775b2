"""Fixtures of the fault tests: porcupine, nodes by hand, regions, archives, networks and disks of their own."""

import contextlib

import pytest

from harness import networks, small_disk
from harness.archive_site import Site
from harness.linearizability import Checker
from harness.nodes import Nodes, prepared_nodes
from harness.owned import ended_after
from harness.regions import Region, pair
from harness.small_disk import SmallDisk


@pytest.fixture(scope="session")
def checker():
    return Checker()


@pytest.fixture
def own_nodes(request, tmp_path):
    """Starts nodes by hand, with the options of prepared_nodes(), or at `places` if they differ. Nothing is left after the test."""
    with contextlib.ExitStack() as stack, ended_after(request) as made:

        def make(places=None, **options):
            for option, module in {"own_networks": networks, "round_trip_ms": networks, "disk_mib": small_disk}.items():
                if option in options and (why_not := module.why_not()):
                    pytest.skip(why_not)
            one = Nodes(places, **options) if places else stack.enter_context(prepared_nodes(tmp_path, **options))
            made.append(one)
            one.start()
            return one

        yield make


@pytest.fixture
def own_regions(request, tmp_path):
    """Starts paired regions with data folders: own_regions(*names, **options)."""
    with ended_after(request) as made:

        def make(*names, **options):
            made.extend(Region(name, data_dir=tmp_path / name, **options) for name in names)
            for region in made:
                region.start()
            pair(*made)
            return list(made)

        yield make


@pytest.fixture
def site(own_server, tmp_path):
    return Site(own_server, tmp_path).with_table()


@pytest.fixture
def network():
    """Three nodes' network. Set up before own_nodes, so that its processes are gone first."""
    why_not = networks.why_not()
    if why_not:
        pytest.skip(why_not)
    one = networks.Network()
    yield one
    one.close()


@pytest.fixture
def small_disks(tmp_path):
    """Mounts disks: small_disks(name, megabytes). Set up before own_nodes, as the network."""
    why_not = small_disk.why_not()
    if why_not:
        pytest.skip(why_not)
    made = []

    def make(name, megabytes):
        made.append(SmallDisk(tmp_path / name, megabytes))
        return made[-1]

    yield make
    for one in made:
        one.close()
