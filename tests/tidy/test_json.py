"""JSON is for clients, and is read by a parser (docs/internals/adding_an_operation.md)."""

import re

import pytest
from source_tree import LAYERS, code, text

SEARCH = r"\b(?:r?find|contains|starts_with|ends_with|has|StrContains)\((?:\w+, |fmt::format\()?"
QUOTING_LITERAL = r"""(?:R"~?\([^)\n]*"|"[^"\\\n]*\\")"""
EDITS = [
    r"\brfind\('}'\)",
    r"\bfind\('{'\) \+ 1",
    r"\b(?:body|json|answer|document|object|request)\w*\.(?:pop_back\(|substr\(1,)",
    r"\.raw\(.*\.substr\(",
]

MAY_SEARCH_TEXT = {
    "api/access/policy/policy_reader.cpp": "finds the line of an error, which the parser does not keep",
    "api/json_edit.h": "is the one place that joins objects",
    "server/init/init_plan.cpp": "guesses the kinds of a project's files, which need not be JSON",
    "server/serve/bucket_rules.cpp": "reads TOML",
}

# Earlier releases send and expect these as JSON. The set never grows.
JSON_BETWEEN_NODES = {
    "kArchiveChanges", "kArchiveItems", "kArchiveReport", "kChangeDefinition", "kChangeRegions", "kGetWholeRecords",
    "kGrantRestore", "kIndexBegun", "kIndexBuilt", "kKinesisReport", "kKinesisStreams", "kLoadStep", "kReplicaRows",
    "kReportProtections", "kRestoreFromRegion", "kScaleCapacity", "kTransactionStep",
}  # fmt: skip


def treats_json_as_text(source):
    constants = re.findall(r"\b(k\w+)(?:\[\])? = " + QUOTING_LITERAL, source)
    searches = [SEARCH + needle for needle in [QUOTING_LITERAL, *(name + r"\b" for name in constants)]]
    return any(re.search(pattern, source) for pattern in searches + EDITS)


@pytest.mark.parametrize(
    "source",
    [
        'document.find(R"("Status":"CREATING")")',
        r'document.find("\"" + id)',
        'answer->starts_with(R"({"UnprocessedItems":{})")',
        'kStart = R"({"id":)"; text.find(kStart)',
        "body.pop_back();",
        "status.insert(status.rfind('}'), more)",
    ],
)
def test_the_check_recognizes(source):
    assert treats_json_as_text(source)


def test_json_is_not_searched_or_edited_as_text():
    found = {path for path in code(*LAYERS) if treats_json_as_text(text(path))}
    assert found == set(MAY_SEARCH_TEXT), "parse it, and read it with api/json_fields.h"


@pytest.mark.parametrize(
    ("operation", "caller"),
    [("DescribeTable", "consumers/table_description.cpp"), ("BatchWriteItem", "server/init/batch_writer.cpp")],
)
def test_an_operation_with_a_typed_helper_has_no_other_caller(operation, caller):
    assert [path for path in code("cli", "server", "consumers") if re.search(rf'(\(|, )"{operation}",', text(path))] == [caller]


def test_new_operations_between_nodes_have_a_binary_decoder():
    listed = re.search(r"kNodeRegistered\[\] = \{(.*?)\};", text("api/registry/internal_operations.cpp"), re.DOTALL)[1]
    decoded = re.search(r" parse_forwarded\(.*?\n}", text("actors/node/forwarded_requests.cpp"), re.DOTALL)[0]
    as_json = set(re.findall(r"\{(k\w+),", listed)) - set(re.findall(r"&api::(k\w+)", decoded))
    assert as_json == JSON_BETWEEN_NODES, "give it a Cap'n Proto schema, and decode it in parse_forwarded()"
