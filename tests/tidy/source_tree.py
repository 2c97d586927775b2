"""The source files that the style checks read: what git knows of or would take in, by folder and kind."""

import functools
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]

# From the ground up: a folder includes itself and what stands before it, never what comes after (docs/internals/architecture.md).
LAYERS = [
    "schemas", "model", "api", "raft", "cluster", "os", "storage", "monitoring", "net", "archive", "client", "consumers",
    "actors", "server", "cli",
]
# The same within a folder. Its own files, beside the subfolders, are not part of the order.
SUBFOLDERS = {
    "api/operations": ["shared", "items", "statements", "tables", "streams", "backups", "global_tables"],
    "cluster": ["log", "wire", "replica", "transactions", "regions", "items", "load", "metadata", "capacity"],
    "storage": ["files", "engine", "log", "items", "vectors"],
    "net": ["socket", "link", "regions", "client", "http", "gateway", "faults", "admin", "console"],
    "actors": ["runtime", "replica", "upkeep", "partition", "metadata", "router", "streams", "backup", "regions", "node"],
    "server": ["settings", "output", "remote", "recovery", "init", "serve"],
    "cli": ["options", "client", "recovery", "cluster", "init", "data", "copy", "diff", "undo", "sql", "streams", "admin", "demo"],
    "cli/cluster": ["local", "remote", "launch", "status", "commands"],
}
PURE = {"model", "api", "raft", "cluster"}
CODE = (".h", ".cpp")


@functools.cache
def files():
    """Paths from the top, sorted, of tracked files and of new ones that are not ignored."""
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        cwd=ROOT, capture_output=True, check=True,
    ).stdout.decode().split("\0")
    return sorted(path for path in set(listed) if path and (ROOT / path).is_file())


@functools.cache
def changed():
    """The files that differ from the branch's upstream, or without one from the commit before the last. New files are among them."""

    def git(*words):
        return subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=False).stdout

    base = git("merge-base", "HEAD", "@{upstream}") or git("rev-parse", "--verify", "--quiet", "HEAD~") or "HEAD"
    listed = git("diff", "-z", "--name-only", base.strip()) + git("ls-files", "-z", "--others", "--exclude-standard")
    return set(listed.split("\0")) & set(files())


@functools.cache
def text(path):
    return (ROOT / path).read_text(encoding="utf-8", errors="replace")


@functools.cache
def older():
    """The files that formatters, linters and the check of words leave as they are."""
    return {line for line in text("tests/tidy/older_files.txt").splitlines() if not line.startswith("#")}


def code(*folders, suffixes=CODE):
    return [p for p in files() if p.endswith(suffixes) and (not folders or p.split("/")[0] in folders)]


def folder_of(path):
    return path.split("/")[0]


@functools.cache
def standard_library_option():
    """Makes clang's tools read the headers of the GCC on the PATH, instead of those of the system's."""
    return "--gcc-install-dir=" + subprocess.check_output(["g++", "-print-file-name="], text=True).strip()


def header_options(command):
    """The options of a compiler's command line that say where headers are and what they see, for clang's tools."""
    return [standard_library_option(), *(part for option in re.findall(r"(?:-isystem |-I|-D)\S+", command) for part in option.split())]
