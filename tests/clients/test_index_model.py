"""After every random write, each index equals the projection of its table. STATOR_SEED picks other writes.

All values have the same length, and most writes change one attribute, so an entry often differs from its predecessor in one byte.
"""

import itertools
import random

from harness import tables
from harness.seeds import chosen_seed
from harness.waiting import wait_until

SEED = chosen_seed()
ATTRIBUTES = ["rank", "team", "included", "other"]
KEYS = {"Local": ["pk", "rank"], "Global": ["team", "rank"]}
PROJECTED = {"ALL": ATTRIBUTES, "INCLUDE": ["included"], "KEYS_ONLY": []}


def definition(kind, projection):
    return {
        "IndexName": f"{kind}-{projection}",
        "KeySchema": [{"AttributeName": name, "KeyType": role} for name, role in zip(KEYS[kind], ("HASH", "RANGE"), strict=True)],
        "Projection": {"ProjectionType": projection} | ({"NonKeyAttributes": PROJECTED[projection]} if projection == "INCLUDE" else {}),
    }


def write(client, table, draw, items):
    """Changes an item through one of the operations that can do so, and makes the same change to `items`."""
    sort_key, name, value = draw.choice("ab"), draw.choice(ATTRIBUTES), {"S": draw.choice("xyz")}
    key = {"pk": {"S": "p"}, "sk": {"S": sort_key}}
    where = f"WHERE pk = 'p' AND sk = '{sort_key}'"
    update = {"TableName": table, "Key": key, "ExpressionAttributeNames": {"#a": name}}
    if sort_key not in items:
        items[sort_key] = key | dict.fromkeys(ATTRIBUTES, value)
        statement = f'INSERT INTO "{table}" VALUE { {name: one["S"] for name, one in items[sort_key].items()} }'
        update = None
    elif draw.random() < 0.1:
        del items[sort_key]
        statement, update = f'DELETE FROM "{table}" {where}', None
    elif draw.random() < 0.15:
        items[sort_key].pop(name, None)
        statement = f'UPDATE "{table}" REMOVE "{name}" {where}'
        update |= {"UpdateExpression": "REMOVE #a"}
    else:
        items[sort_key][name] = value
        statement = f"""UPDATE "{table}" SET "{name}" = '{value["S"]}' {where}"""
        update |= {"UpdateExpression": "SET #a = :v", "ExpressionAttributeValues": {":v": value}}

    action, fields = ("Put", {"Item": items[sort_key]}) if sort_key in items else ("Delete", {"Key": key})
    calls = [
        (f"{action.lower()}_item", {"TableName": table, **fields}),
        ("batch_write_item", {"RequestItems": {table: [{f"{action}Request": fields}]}}),
        ("transact_write_items", {"TransactItems": [{action: {"TableName": table, **fields}}]}),
        ("execute_statement", {"Statement": statement}),
    ]
    if update:
        calls += [("update_item", update), ("transact_write_items", {"TransactItems": [{"Update": update}]})]
    operation, request = draw.choice(calls)
    getattr(client, operation)(**request)
    return f"STATOR_SEED={SEED}: {operation} {request}"


def check_index(client, table, kind, projection, items, last_write):
    kept = {"pk", "sk", *KEYS[kind], *PROJECTED[projection]}
    expected = [{name: item[name] for name in kept & item.keys()} for _, item in sorted(items.items()) if item.keys() >= set(KEYS[kind])]

    def entries():
        return sorted(client.scan(TableName=table, IndexName=f"{kind}-{projection}")["Items"], key=lambda entry: entry["sk"]["S"])

    if kind == "Local":
        assert entries() == expected, last_write
    else:
        wait_until(lambda: entries() == expected, lambda: f"{entries()} becomes {expected} after {last_write}")


def test_every_index_is_the_projection_of_its_table(client, long_run):
    draw, items = random.Random(SEED), {}
    indexes = {f"{kind}SecondaryIndexes": [definition(kind, projection) for projection in PROJECTED] for kind in KEYS}
    with tables.temporary(client, sort_key=True, attributes=["rank", "team"], **indexes) as table:
        for _ in range(2_000 if long_run else 200):
            last_write = write(client, table, draw, items)
            for kind, projection in itertools.product(KEYS, PROJECTED):
                check_index(client, table, kind, projection, items, last_write)
