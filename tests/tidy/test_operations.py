"""Each operation of the registry is told of in docs/reference/compatibility.md and is called by a client test."""

import re
import runpy

from source_tree import ROOT, files, text
from test_model import registry

REGISTRY = "api/registry/registry.cpp"
COMPATIBILITY = "docs/reference/compatibility.md"


def operations():
    names = re.findall(r"^    \{k([A-Z]\w+),", text(REGISTRY), re.M)
    assert len(names) > 10, f"no list of operations was found in {REGISTRY}"
    return names


def boto3_name(operation):
    """PutItem: put_item, as boto3 names its methods."""
    return re.sub(r"(?<!^)(?=[A-Z])", "_", operation).lower()


def test_the_list_is_sorted_and_each_is_once():
    assert operations() == sorted(set(operations()))


def test_the_table_of_the_compatibility_page_is_current():
    page = runpy.run_path(str(ROOT / "api/registry/operation_reference.py"))["page"]
    assert text(COMPATIBILITY).splitlines() == page(registry()).splitlines(), "run: python3 api/registry/operation_reference.py"


def test_each_is_called_by_a_client_test():
    tests = "\n".join(text(path) for path in files() if path.startswith("tests/clients/test_"))
    assert [name for name in operations() if f".{boto3_name(name)}" not in tests] == []


def test_each_has_a_file_of_its_own():
    sources = {path.rsplit("/", 1)[1] for path in files() if path.startswith("api/operations/")}
    missing = [name for name in operations() if f"{boto3_name(name)}.cpp" not in sources]
    assert missing == []
