"""Generates tables in which each feature meets each other one, both on and off."""

from harness import tables
from harness.option_pairs import in_pairs
from harness.stream_writers import BOTH
from harness.vector_tables import point, settled, vector_index


def index(name, *keys):
    schema = [{"AttributeName": key, "KeyType": role} for key, role in zip(keys, ("HASH", "RANGE"), strict=True)]
    return {"IndexName": name, "KeySchema": schema, "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["until"]}}


FEATURES = {
    "global": {"GlobalSecondaryIndexes": [index("global", "a", "sk")], "attributes": ["a"]},
    "local": {"LocalSecondaryIndexes": [index("local", "pk", "a")], "attributes": ["a"]},
    "vectors": {"VectorIndexes": [vector_index()]},
    "stream": {"StreamSpecification": BOTH},
    "ttl": {},
}
# Half of the items are in every index and expire in the year 2100. The others have only their key.
ITEMS = [point(f"p{n}", n, 1, sk="full", a=f"a{n % 3}") | {"until": {"N": "4102444800"}} for n in range(10)]
ITEMS += [{"pk": item["pk"], "sk": {"S": "bare"}} for item in ITEMS]


def create_all(client):
    """Yields the name and the features of each new table, which holds ITEMS."""
    for switches in in_pairs(**dict.fromkeys(FEATURES, (True, False))):
        features = [feature for feature, is_on in switches.items() if is_on]
        options = {field: value for feature in features for field, value in FEATURES[feature].items()}
        name = tables.create(client, prefix="-".join(["table", *features]), sort_key=True, **options)
        settled(client, name)
        if "ttl" in features:
            client.update_time_to_live(TableName=name, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
        tables.put_many(client, name, ITEMS)
        yield name, features
