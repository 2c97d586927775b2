"""`stator repair` on the folder of a stopped process, and the losses that it reports."""

import collections
import re

from harness.commands import run

ITEMS, RECENT_CHANGES, STREAM_RECORDS = "items", "recent changes", "stream records"
NOTHING_TO_REPAIR = "nothing to repair"


def repair(folder, *words, answer=""):
    return run("repair", "--data-dir", folder, *words, answer=answer)


def losses(report):
    """For each table, the kinds of loss that the report names."""
    found = collections.defaultdict(set)
    for table, loss in re.findall(rf"^ *([\w.-]+) +({ITEMS}|{RECENT_CHANGES}|{STREAM_RECORDS})\b", report, re.MULTILINE):
        found[table].add(loss)
    return found


def originals(folder):
    """The folders in which repairs have kept what they replaced."""
    return sorted(folder.glob("before-recovery-*"))
