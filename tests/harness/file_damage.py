"""Damage to the files of a stopped data folder: which files there are, how they are damaged, and whether a message names one."""

import collections
import dataclasses
import hashlib
import os
import pathlib
import random
import re

from harness.files import files_in


def used_bytes(path):
    """Logs are filled with zeros ahead of their writer, and damage there would test nothing."""
    return len(path.read_bytes().rstrip(b"\0"))


def garble(path, at, count):
    """Inverts so many bytes, which no checksum can correct."""
    _exclusive_or(path, at, b"\xff" * count)


def flip(path, at):
    _exclusive_or(path, at, bytes([1 << at % 8]))


def _exclusive_or(path, at, mask):
    with path.open("r+b") as file:
        file.seek(at)
        damaged = bytes(byte ^ bits for byte, bits in zip(file.read(len(mask)), mask, strict=False))
        file.seek(at)
        file.write(damaged)


DAMAGES = {"flip": flip, "truncate": os.truncate, "delete": lambda path, _: path.unlink()}


@dataclasses.dataclass(frozen=True)
class Case:
    """One damage to one file."""

    damage: str
    file: pathlib.PurePath  # relative to the data folder
    at: int

    def __str__(self):
        return f"{self.damage} {self.file}" + ("" if self.damage == "delete" else f" at {self.at}")

    def apply(self, folder):
        DAMAGES[self.damage](folder / self.file, self.at)


def kind_of(file):
    """The shape of a path: every word with a digit in it is a number or an id."""
    return re.sub(r"#(-#)+", "#", re.sub(r"[A-Za-z]*\d[A-Za-z\d]*|\b[a-f]{4,}\b(?=-)|(?<=-)[a-f]{4,}\b", "#", str(file)))


def all_cases(folder, seed):
    """Each damage to each file, by kind of file."""
    kinds = collections.defaultdict(list)
    for path in sorted(files_in(folder)):
        if path.name.startswith("PROBE"):  # never read, and only present if the node has timed its disk
            continue
        if path.name == "NEEDS":  # holds no data, and is written again if it is damaged
            continue
        file, size = path.relative_to(folder), used_bytes(path)
        for damage in DAMAGES if size else ["delete"]:
            # A generator for each case, so that its place does not depend on which other files there are.
            share = random.Random(f"{seed} {damage} {file}").random()
            kinds[kind_of(file)].append(Case(damage, file, 0 if damage == "delete" else int(share * size)))
    return kinds


def fingerprint(folder, ignored=()):
    """A checksum for each file. Locks and logs of output are no data, and `ignored` has further paths that may change."""
    found = {str(path.relative_to(folder)): path for path in files_in(folder) if path.name not in ("LOCK", "stator.log", ".gitignore")}
    return {name: hashlib.sha256(path.read_bytes()).digest() for name, path in found.items() if name not in ignored}


def changed_files(before, after):
    return sorted(name for name in before.keys() | after.keys() if before.get(name) != after.get(name))


def error_lines(log):
    """The lines of a server's output that report trouble. Its ordinary lines and its banner name files too."""
    return "\n".join(line for line in log.splitlines() if re.search(r"^\S+ +(warn|warning|error|critical)\b|^(stator|error):", line))


def names(text, file):
    """Whether the text names the file, or the database or archive that it belongs to."""
    parts = pathlib.PurePath(file).parts
    if len(parts) == 1:
        wanted = [parts[0]]
    elif parts[0] == "stores":
        # Every database has a CURRENT and a MANIFEST, so a name alone counts only if it has a number of its own.
        wanted = ["/".join(parts[:3]), "/".join(parts[2:])] + ([parts[-1]] if re.search(r"\d{6}", parts[-1]) else [])
    else:
        wanted = [parts[0], parts[-1]]
    return any(re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", text) for name in wanted)
