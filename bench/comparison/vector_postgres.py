"""pgvector's side of bench/vectors.py: PostgreSQL on a loopback port, loaded by psql and measured by pgbench."""

import bisect
import functools
import os
import pathlib
import shutil
import statistics
import struct
import subprocess
import time

from comparison import shared
from comparison.load import Load
from comparison.process import Failed, Process, say
from comparison.statistic import Sample
from comparison.vector_data import GROUPS, TIMED_QUERIES, TOP_K, Dataset, Vectors

PROGRAMS = shared.ROOT / "build/pgvector/bin"
EF_SEARCH_MAX = 640
WARM_UP_S = 3
EXIT_S = 0.3  # until the processes of closed connections have ended
SEARCH = f"SELECT pk, v {{}} {{}} AS distance FROM items ORDER BY distance LIMIT {TOP_K}"
# Table, index and build fit in memory, and no checkpoint interrupts the load. A search uses the index, and is planned only once.
SETTINGS = {
    "listen_addresses": "127.0.0.1", "unix_socket_directories": "", "shared_buffers": "1GB", "maintenance_work_mem": "1GB",
    "max_wal_size": "4GB", "enable_seqscan": "off", "plan_cache_mode": "force_generic_plan", "jit": "off",
}  # fmt: skip


def run(*command: object, stdin: bytes = b"") -> str:
    """Ignores the user's PG variables, which could name another server."""
    words = [str(word) for word in command]
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
    done = subprocess.run(words, input=stdin, env=environment, capture_output=True, check=False)
    if done.returncode != 0:
        raise Failed(f"{words[0]}: {done.stderr.decode(errors='replace').strip()[-500:]}")
    return done.stdout.decode()


def install() -> None:
    run(shared.ROOT / "bench/tools/pgvector")


def vector_text(vector: Vectors) -> str:
    return f"[{','.join(map(str, vector.tolist()))}]"


def binary_rows(items: Vectors) -> bytes:
    """The input of COPY in its binary format, which is the fastest way to load PostgreSQL."""
    rows = (
        struct.pack("!hiiiiihh", 3, 4, key, 4, key % GROUPS, 4 + 4 * len(vector), len(vector), 0) + vector.astype(">f4").tobytes()
        for key, vector in enumerate(items)
    )
    return b"".join([b"PGCOPY\n\xff\r\n\0", bytes(8), *rows, b"\xff\xff"])


class Postgres:
    """A new database in a scratch folder. close() stops it."""

    def __init__(self, dataset: Dataset, folder: pathlib.Path) -> None:
        self._dataset, self._folder, self._port = dataset, folder, shared.free_port()
        self._address = f"host=127.0.0.1 port={self._port} user=postgres dbname=postgres"
        self._operator, self._operator_class = ("<=>", "vector_cosine_ops") if dataset.cosine else ("<->", "vector_l2_ops")
        data = folder / "data"
        data.mkdir()
        unprivileged = []
        if os.geteuid() == 0:  # PostgreSQL needs an ordinary user
            unprivileged = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
            folder.chmod(0o711)
            shutil.chown(data, "nobody")
        run(*unprivileged, PROGRAMS / "initdb", "--username=postgres", "--no-locale", "--no-sync", data)
        self._cores = len(os.sched_getaffinity(0))
        workers = dict.fromkeys(["max_worker_processes", "max_parallel_workers", "max_parallel_maintenance_workers"], self._cores)
        flags = [f"--{name}={value}" for name, value in {**SETTINGS, **workers, "port": self._port}.items()]
        self._process = Process([*unprivileged, str(PROGRAMS / "postgres"), "-D", str(data), *flags], folder / "log")
        try:
            self._process.wait_for(lambda: "ready to accept connections" in (folder / "log").read_text())
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self._process.stop()

    def _psql(self, *arguments: str, stdin: bytes = b"") -> str:
        plain = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
        return run(PROGRAMS / "psql", *plain, *arguments, self._address, stdin=stdin).strip()

    def _sql(self, *statements: str) -> str:
        return self._psql(stdin=";\n".join(statements).encode())

    def fill(self) -> dict[str, float]:
        """Returns the seconds until all items were stored, and until the index was built on all cores."""
        # Without STORAGE PLAIN, vectors of this size would be kept outside their rows.
        columns = f"pk int PRIMARY KEY, grp int, v vector({self._dataset.dimensions}) STORAGE PLAIN"
        self._sql("CREATE EXTENSION vector", f"CREATE TABLE items ({columns}) WITH (parallel_workers = {self._cores - 1})")
        rows = binary_rows(self._dataset.items)
        begun = time.monotonic()
        self._psql("--command=COPY items FROM STDIN (FORMAT binary)", stdin=rows)
        stored = time.monotonic() - begun
        self._sql(f"CREATE INDEX nearest ON items USING hnsw (v {self._operator_class}) WITH (m = 16, ef_construction = 100)")
        indexed = time.monotonic() - begun
        self._sql("VACUUM ANALYZE items", "CHECKPOINT")
        return {"stored": stored, "indexed": indexed}

    def version(self) -> str:
        ours = self._sql("SELECT extversion FROM pg_extension WHERE extname = 'vector'")
        return f"pgvector {ours} in PostgreSQL {self._sql('SHOW server_version')}"

    def index_bytes(self) -> int:
        return int(self._sql("SELECT pg_relation_size('nearest')"))

    def _recall(self, ef_search: int) -> float:
        searches = (SEARCH.format(self._operator, f"'{vector_text(query)}'") for query in self._dataset.queries)
        lines = self._sql(f"SET hnsw.ef_search = {ef_search}", *(f"SELECT string_agg(pk::text, ' ') FROM ({one})" for one in searches))
        recall = self._dataset.recall([[int(key) for key in line.split()] for line in lines.splitlines()], self._dataset.keys)
        say(f"  pgvector with ef_search {ef_search}: recall {recall:.2f} %")
        return recall

    def match_recall(self, wanted: float) -> dict[str, float]:
        """Sets and returns the smallest ef_search that reaches `wanted` or, if none does, the best recall that pgvector has."""
        recall = functools.cache(self._recall)
        upper = TOP_K
        while recall(upper) < wanted and upper < EF_SEARCH_MAX:
            upper *= 2
        ef_search = bisect.bisect_left(range(upper), min(wanted, recall(upper)), lo=TOP_K, key=recall)
        self._sql(f"ALTER DATABASE postgres SET hnsw.ef_search = {ef_search}")
        return {"ef_search": ef_search, "recall": recall(ef_search)}

    def _backend_seconds(self) -> float:
        """The processor time of all connections so far. It is added to that of the server's children when they have ended."""
        time.sleep(EXIT_S)
        fields = pathlib.Path(f"/proc/{self._process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    def measure(self, load: Load) -> Sample:
        """Each query is a prepared statement, whose vector is sent as a parameter."""
        queries = []
        for number, query in enumerate(self._dataset.queries[:TIMED_QUERIES]):
            script = self._folder / f"query{number}.sql"
            script.write_text(SEARCH.format(self._operator, f":query{number}"))
            queries += [f"--file={script}", f"--define=query{number}={vector_text(query)}"]
        before = self._backend_seconds()
        # pgbench opens new connections. Each is a new process, which has to prepare the statements and map the shared buffers.
        # An application would keep its connections, so the first seconds are not counted.
        run(
            PROGRAMS / "pgbench", "--no-vacuum", "--protocol=prepared", f"--client={load.connections}",
            f"--time={WARM_UP_S + load.seconds}", f"--random-seed={load.seed}", "--log", f"--log-prefix={self._folder}/latencies",
            *queries, self._address,
        )  # fmt: skip
        (log,) = self._folder.glob("latencies.*")
        records = [line.split() for line in log.read_text().splitlines()]
        log.unlink()
        searches = [(int(seconds) + int(micros) / 1e6, int(latency) / 1000) for _, _, latency, _, seconds, micros in records]
        begun = searches[-1][0] - load.seconds
        latencies = [latency for ended, latency in searches if ended > begun]
        percentiles = statistics.quantiles(latencies, n=100)
        processor = (self._backend_seconds() - before) * 1e6 / len(searches)
        return Sample(len(latencies) / load.seconds, percentiles[49], percentiles[98], processor)
