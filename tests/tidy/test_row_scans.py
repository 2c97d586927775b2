"""LevelDB skips a damaged block as if it were empty, so code that scans rows has to check the iterator's status afterwards.

What to do about damage differs between callers, and many rightly return early, so RowIterator cannot enforce this at run time.
This test finds a check that is missing. It does not prove that every path reaches the check."""

import re

from source_tree import LAYERS, code, text

# Unlike other functions of that name, ItemStore::scan takes a space and a kind of row.
SCAN = re.compile(r"^( *).*?(?:(\w+)(?: =\s+|(?<=_)\()\S*)?\bscan\(\s*[^,\s]*(?:space[^,\s]*,|, [\w:]*RowKind::)", re.MULTILINE)
RECORDS = re.compile(r"^( *).*\bRecordIterator (\w+)\(", re.MULTILINE)
# Any key is a correct place to split a partition.
MAY_MISS_ROWS = {"actors/partition/split_finder.cpp"}


def unchecked_scans(source):
    """A local iterator has to be checked later in its block, and a member anywhere in its file."""
    for scan in (*SCAN.finditer(source), *RECORDS.finditer(source)):
        indent, name = scan.groups()
        block = re.split(rf"\n(?!{indent}) *}}", source[scan.end() :], maxsplit=1)[0]
        check = rf"\b{name}(\.|->)status\(\)|(is_usable_for_upkeep|visit_records)\({name},"
        if not name or not re.search(check, source if name.endswith("_") else block):
            yield scan[0].strip()


def test_a_missing_check_is_found():
    scan, check = "  auto rows = items.scan(state.space, kind, {});\n", "  return rows.status();\n"
    assert not list(unchecked_scans(scan + check))
    assert list(unchecked_scans(scan + "}\n" + check))
    assert list(unchecked_scans("  RecordIterator rows(items, space, {});\n"))
    assert list(unchecked_scans("  return items.scan(id, RowKind::kLock, {}).valid();\n"))


def test_every_scan_checks_for_skipped_blocks():
    unchecked = {path: list(unchecked_scans(text(path))) for path in code(*LAYERS) if re.search(r"scan\(|RecordIterator", text(path))}
    assert {path for path, scans in unchecked.items() if scans} == MAY_MISS_ROWS
