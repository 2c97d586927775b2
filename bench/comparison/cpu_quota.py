"""A limit on a process's CPU time: a new cgroup below this process's own, as in memory_limit.py."""

import contextlib
from collections.abc import Iterator

from comparison import memory_limit
from comparison.process import Failed

PERIOD_US = 20_000  # short, so that a process that has used up its quota does not miss heartbeats


@contextlib.contextmanager
def limited(pid: int, cores: float) -> Iterator[None]:
    quota = round(cores * PERIOD_US)
    with contextlib.ExitStack() as stack:
        try:
            parent, version = memory_limit.own_group(memory_limit.PROC, "cpu")
            folder = parent / f"stator-bench-{pid}"
            folder.mkdir()
            stack.callback(folder.rmdir)
            if version is memory_limit.V1:
                (folder / "cpu.cfs_period_us").write_text(str(PERIOD_US))
                (folder / "cpu.cfs_quota_us").write_text(str(quota))
            else:
                (folder / "cpu.max").write_text(f"{quota} {PERIOD_US}")
            (folder / "cgroup.procs").write_text(str(pid))
        except (OSError, memory_limit.Unavailable) as failure:
            raise Failed(f"no CPU quota can be set ({failure}); run this as root, and with cgroup v2 in the root group") from failure
        try:
            yield
        finally:
            with contextlib.suppress(ProcessLookupError):
                (parent / "cgroup.procs").write_text(str(pid))
