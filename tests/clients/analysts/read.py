"""read.py FILE NUMBERS: reads the items of test_plain_json.py as the manual says."""

import json
import math
import sys
from decimal import Decimal

import duckdb
import pandas

path, numbers = sys.argv[1], json.loads(sys.argv[2])


def assert_close(values):
    assert all(math.isclose(value, float(text), rel_tol=1e-13) for value, text in zip(values, numbers, strict=True)), values


found = duckdb.sql(f"SELECT price, id, address.city, address.geo[2], tags, paid FROM '{path}' WHERE phone LIKE '+49%'").fetchall()
assert found == [(19.99, 2**63 - 1, "Leipzig", -12, ["x", "y"], True)], found
assert_close([n for (n,) in duckdb.sql(f"SELECT n FROM '{path}' WHERE pk <> 'a' ORDER BY pk").fetchall()])
exact = duckdb.sql(f"SELECT sum(price) FROM read_json('{path}', columns = {{price: 'DECIMAL(38, 2)'}})").fetchall()
assert exact == [(Decimal("19.99"),)], exact

frame = pandas.read_json(path, lines=True).set_index("pk").sort_index()
row = frame.loc["a"]
assert (row["price"], row["id"], row["address"]["city"], row["tags"]) == (19.99, 2**63 - 1, "Leipzig", ["x", "y"]), row
assert_close(list(frame["n"][1:]))
