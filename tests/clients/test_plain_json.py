"""`export --plain-json` and `sql -o plain-json` keep every digit, and DuckDB and pandas read what they write."""

import json
import pathlib
import random
import subprocess
from decimal import Decimal

import pytest
from harness import tables
from harness.commands import run
from harness.server import ROOT

FOLDER = pathlib.Path(__file__).with_name("analysts")
EXTREMES = ["9" * 38, "-1" + "0" * 125, "1e-130", "-1.23e-21", str(2**63), str(-(2**63) - 1), "1" * 24 + ".5", "0", "0.5"]
ITEM = {
    "pk": {"S": "a"},
    "phone": {"S": "+4930\n\x1b ü"},
    "price": {"N": "19.99"},
    "id": {"N": str(2**63 - 1)},
    "address": {"M": {"city": {"S": "Leipzig"}, "geo": {"L": [{"N": "51.3397"}, {"N": "-12"}]}}},
    "tags": {"SS": ["x", "y"]},
    "sizes": {"NS": ["1"]},
    "photo": {"B": b"\xff\x00"},
    "photos": {"BS": [b"\xff"]},
    "paid": {"BOOL": True},
    "note": {"NULL": True},
}


def outputs(server, table, folder):
    """Yields the file of each command."""
    assert run("export", table, folder / "export.jsonl", "--plain-json", "--endpoint-url", server.endpoint).returncode == 0
    yield folder / "export.jsonl"
    selected = run("sql", f'SELECT * FROM "{table}"', "-o", "plain-json", "--endpoint-url", server.endpoint)
    (folder / "sql.jsonl").write_text(selected.stdout)
    yield folder / "sql.jsonl"


def test_every_type_and_every_digit(server, client, table, tmp_path, fault_seed):
    assert run("export", table, "--plain-json", "--endpoint-url", server.endpoint).stdout == ""
    draw = random.Random(fault_seed)
    numbers = EXTREMES + [f"{draw.choice('+-')}{draw.randrange(10 ** draw.randint(1, 38))}e{draw.randint(-60, 30)}" for _ in range(500)]
    client.put_item(TableName=table, Item=ITEM | {"numbers": {"L": [{"N": text} for text in numbers]}})
    for path in outputs(server, table, tmp_path):
        assert '"price":19.99,' in path.read_text()
        assert json.loads(path.read_text(), parse_float=Decimal) == {
            "pk": "a",
            "phone": "+4930\n\x1b ü",
            "price": Decimal("19.99"),
            "id": 2**63 - 1,
            "address": {"city": "Leipzig", "geo": [Decimal("51.3397"), -12]},
            "tags": ["x", "y"],
            "sizes": [1],
            "photo": "/wA=",
            "photos": ["/w=="],
            "paid": True,
            "note": None,
            "numbers": list(map(Decimal, numbers)),
        }


@pytest.mark.timeout(600)  # it installs both
def test_duckdb_and_pandas_read_it(server, client, table, tmp_path):
    others = [{"pk": {"S": f"n{i}"}, "n": {"N": text}, "id": {"N": "1"}} for i, text in enumerate(EXTREMES)]
    tables.put_many(client, table, [ITEM, *others])
    for path in outputs(server, table, tmp_path):
        subprocess.run([ROOT / "deploy/python", "--with", FOLDER, FOLDER / "read.py", path, json.dumps(EXTREMES)], check=True)
