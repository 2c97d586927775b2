"""The shape of actors/ (docs/internals/architecture.md): one file for Node, one place for threads, and one header for messages."""

import re

from source_tree import code, text


def without_comments(path):
    return re.sub(r"//.*", "", text(path))


def using(pattern):
    return [path for path in code("actors") if re.search(pattern, without_comments(path))]


def test_only_the_runtime_starts_threads():
    starters = using(r"\bstd::(j?thread|async)\b|\bpthread_create\b")
    assert starters and [path for path in starters if not path.startswith("actors/runtime/")] == []


def test_upkeep_meets_other_threads_only_in_its_port():
    shared = using(r"[Mm]utex|std::atomic|os::Published|shared_from_this|try_submit")
    names = {path.removeprefix("actors/upkeep/").split(".")[0] for path in shared if path.startswith("actors/upkeep/")}
    assert names == {"upkeep_port", "upkeep_task", "standstill_watch"}
    assert [path for path in using("[Mm]utex") if path.startswith("actors/upkeep/")] == []


def test_node_is_defined_in_one_file():
    assert using(r"\bNode::\w+\(") == ["actors/node/node.cpp"]


def test_no_part_knows_the_node():
    assert [path for path in code("actors") if '"actors/node/node.h"' in text(path)] == ["actors/node/node.cpp"]


def test_all_protocols_are_in_one_header():
    assert using(r"\bcaf::(typed_actor|reacts_to|replies_to)\b") == ["actors/runtime/protocol.h"]


def test_the_manual_lists_every_kind_of_job():
    kinds = {kind for path in code("actors") for kind in re.findall(r'\.kind = "(\w+)"', text(path))}
    assert len(kinds) > 20
    assert [kind for kind in sorted(kinds) if f"`{kind}`" not in text("docs/internals/jobs.md")] == [], "see its kinds of jobs"
