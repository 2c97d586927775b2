"""Typed access to the tests' harness, which has no types. Once this is imported, a script can import `harness` too."""

import contextlib
import importlib
import pathlib
import signal
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))

_harness_server: Any = importlib.import_module("harness.server")
_harness_cluster: Any = importlib.import_module("harness.cluster")
_ports: Any = importlib.import_module("harness.ports")
_raw_http: Any = importlib.import_module("harness.raw_http")
_prometheus: Any = importlib.import_module("harness.prometheus")
_regions: Any = importlib.import_module("harness.regions")
_oracle: Any = importlib.import_module("oracle.local")

BINARY: pathlib.Path = _harness_server.BINARY


def free_port() -> int:
    return int(_ports.free_ports(1)[0])


def dynamodb_local_command(port: int) -> list[str]:
    command: list[str] = _oracle.command_of(_oracle.LIBRARIES, port)
    return command


def processor_seconds(pid: int) -> float:
    return float(_harness_cluster.cpu_seconds(pid))


def memory_bytes(pid: int, field: str = "VmRSS") -> int:
    """A field of /proc/PID/status, by default resident memory; 0 once the process has ended."""
    return int(_harness_server._status_bytes(pid, field) or 0)


def cluster(folder: pathlib.Path, nodes: int, binary: pathlib.Path, flags: Sequence[str]) -> Any:
    """The harness's Cluster, not yet started."""
    return _harness_cluster.Cluster(folder, nodes=nodes, binary=binary, args=flags)


def series_of(exposition: str) -> dict[str, float]:
    """The values in an answer of /metrics, by name and labels."""
    series: dict[str, float] = _prometheus.series_of(exposition)
    return series


@contextlib.contextmanager
def scratch_folder() -> Iterator[pathlib.Path]:
    """For the servers' data, in build/ because /tmp may be memory. SIGTERM and SIGHUP unwind as Ctrl-C does, and so delete it."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    (ROOT / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="compare-", dir=ROOT / "build") as folder:
        yield pathlib.Path(folder)


@contextlib.contextmanager
def serving(binary: pathlib.Path = BINARY, args: Sequence[str] = ()) -> Iterator[Any]:
    """Runs the harness's Server in a scratch folder."""
    with scratch_folder() as folder:
        server = _harness_server.Server(data_dir=folder / "data", binary=binary, args=args)
        try:
            server.start()
            yield server
        finally:
            server.end()


@contextlib.contextmanager
def two_regions(folder: pathlib.Path, binary: pathlib.Path = BINARY, args: Sequence[str] = ()) -> Iterator[list[Any]]:
    """Runs two of the harness's Regions, and pairs them."""
    with contextlib.ExitStack() as stack:
        regions = [_regions.Region(name, data_dir=folder / name, binary=binary, args=args) for name in (_regions.EAST, _regions.WEST)]
        for region in regions:
            stack.callback(region.end)
            region.start()
        _regions.pair(*regions)
        yield regions


def add_replica(source: Any, table: str, target: Any) -> None:
    _regions.add_replica(source.client(), table, target.name)


def headers_for(operation: str) -> dict[str, str]:
    headers: dict[str, str] = _raw_http.headers_for(operation)
    return headers
