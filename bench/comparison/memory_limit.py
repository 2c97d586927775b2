"""A limit on a server's memory that includes its page cache: a new cgroup below this process's own (cgroups(7)).

No existing cgroup is changed. In version 2 that works only where the own group already gives its children the memory controller.
"""

import dataclasses
import os
import pathlib
import re
from collections.abc import Sequence

PROC = pathlib.Path("/proc/self")


class Unavailable(Exception):
    """No cgroup can be made. The text says why, and has no paths, since it is published."""


@dataclasses.dataclass(frozen=True)
class Version:
    """The names of a group's files."""

    limit: str
    swap: str  # 0 keeps the group out of swap
    inherited: tuple[str, str]  # a file of the parent, and the word that it has if the parent's limits cover its children


V1 = Version("memory.limit_in_bytes", "memory.swappiness", ("memory.use_hierarchy", "1"))
V2 = Version("memory.max", "memory.swap.max", ("cgroup.subtree_control", "memory"))


def own_group(proc: pathlib.Path, wanted: str = "memory") -> tuple[pathlib.Path, Version]:
    """If both versions are mounted, a controller belongs to only one of them."""
    lines = [line.split(":", 2) for line in (proc / "cgroup").read_text().splitlines()]
    paths = {controller: pathlib.Path(path) for _, controllers, path in lines for controller in controllers.split(",")}
    version, own = (V1, paths[wanted]) if wanted in paths else (V2, paths.get(""))
    for line in (proc / "mountinfo").read_text().splitlines():
        _, _, _, root, mounted, *_, kind, _, options = line.split(" ")
        fits = kind == "cgroup2" if version is V2 else kind == "cgroup" and wanted in options.split(",")
        if fits and own and own.is_relative_to(root) and ".." not in own.parts:
            unescaped = re.sub(r"\\(\d{3})", lambda octal: chr(int(octal[1], 8)), mounted)
            return pathlib.Path(unescaped) / own.relative_to(root), version
    raise Unavailable("the process's cgroup is not mounted")


class MemoryLimit:
    """Raises Unavailable. close() removes the group, and requires that its processes have ended. Groups of one process
    need different suffixes."""

    def __init__(self, limit_bytes: int, proc: pathlib.Path = PROC, suffix: str = "") -> None:
        try:
            parent, self._version = own_group(proc)
            file, word = self._version.inherited
            if word not in (parent / file).read_text().split():
                raise Unavailable("the process's cgroup does not pass on the memory controller")
            self._folder = parent / f"stator-bench-{os.getpid()}{suffix}"
            self._folder.mkdir()
            try:
                (self._folder / self._version.limit).write_text(str(limit_bytes))
                if (swap := self._folder / self._version.swap).exists():
                    swap.write_text("0")
            except BaseException:
                self.close()
                raise
        except OSError as failure:
            raise Unavailable(failure.strerror) from failure

    def close(self) -> None:
        self._folder.rmdir()

    def around(self, command: Sequence[str]) -> list[str]:
        """The command, run inside the group from its first allocation on."""
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self._folder / "cgroup.procs"), *command]
