"""Table::global_indexes holds vector indexes too, and clients must never see one as a global secondary index (model/index_kinds.h)."""

import pathlib
import re

from source_tree import code, text

BOTH_KINDS = re.compile(r"(\.|->)(global_indexes\b|find_global\()")
# The files of the API that mean both kinds, by their reason.
ALLOWED = {
    "builds": "index_built load_rows load_steps local_steps delete_table describe_table start_bulk_put_items",
    "writes": "index_changes write_operation common",
    "definitions": "create_table update_table index_updates index_definition vector_definition table_description throughput",
    "partitions for warm throughput": "record_index",
    "copies of definitions": "restored_table stored_definition definition replicated_settings",
    "the index was found by its kind before": "page_target search_vectors list_contributor_insights update_contributor_insights",
}


def test_other_files_of_the_api_name_the_kind_that_they_mean():
    """Use secondary_indexes() or vector_indexes(), and find_secondary() or find_vector()."""
    allowed = " ".join(ALLOWED.values()).split()
    users = [path for path in code() if path.startswith(("api/", "cluster/capacity/")) and BOTH_KINDS.search(text(path))]
    assert users and [path for path in users if pathlib.PurePath(path).stem not in allowed] == []
