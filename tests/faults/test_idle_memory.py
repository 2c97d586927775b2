"""An idle server stays under 25 MB, and under 31 MB with the larger thread pools of 64 cores."""

import pytest
from harness.server import _status_bytes

# The program and its libraries take 17 MiB of a release build's resident memory, and more of other builds'. This is the rest.
# Each thread that has run a job adds 75 KB, and chance decides how many of the idle workers have.
OWN_BYTES_MAX = {2: 8 * 2**20, 8: 8 * 2**20, 64: 14 * 2**20}


@pytest.mark.parametrize("cores", list(OWN_BYTES_MAX))
def test_an_idle_server_is_small(own_server, tmp_path, request, cores):
    server = own_server(data_dir=tmp_path, args=["--cores", str(cores), "--memory", "64GB"])
    assert request.config.getoption("--any-memory") or _status_bytes(server.pid, "RssAnon") < OWN_BYTES_MAX[cores]
