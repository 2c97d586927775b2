"""Tables with the key pk and vector indexes on the attribute v, for tests of their definitions and writes."""

from typing import Any

from harness.regions import when_free
from harness.round_trip import Json, is_active
from harness.waiting import wait_until


def vector_index(name: str = "near", dimensions: int = 2, projection: str = "ALL", **schema: str) -> Json:
    """`schema` maps attributes to HASH or INLINE_FILTER."""
    elements = [{"AttributeName": attribute, "SearchSchemaElementType": role} for attribute, role in schema.items()]
    return {
        "IndexName": name,
        "VectorAttribute": {"AttributeName": "v"},
        "Dimensions": dimensions,
        "DistanceFunction": "EUCLIDEAN",
        "Projection": {"ProjectionType": projection},
    } | ({"SearchSchema": elements} if elements else {})


def vector(*components: object) -> Json:
    return {"L": [{"N": str(component)} for component in components]}


def point(key: str, *components: object, **strings: str) -> Json:
    return {"pk": {"S": key}, "v": vector(*components)} | {name: {"S": text} for name, text in strings.items()}


def settled(client: Any, table: str) -> Json:
    """The description, once the table and its indexes are ACTIVE."""
    description: Json = {}

    def is_settled() -> bool:
        nonlocal description
        description = client.describe_table(TableName=table)["Table"]
        return is_active(description)

    wait_until(is_settled, f"{table} and its indexes are ACTIVE")
    return description


def add_index(client: Any, table: str, index: Json) -> Json:
    when_free(client.update_table, TableName=table, VectorIndexUpdates=[{"Create": index}])
    return settled(client, table)


def nearest(client: Any, table: str, index: str = "near", dimensions: int = 2, **equal: str) -> list[str]:
    """The keys in the index, by their distance from the origin."""
    request: Json = {"TableName": table, "IndexName": index, "SearchVector": vector(*[0] * dimensions)["L"], "TopK": 100}
    if equal:
        request["SearchConditionExpression"] = " AND ".join(f"{name} = :{name}" for name in equal)
        request["ExpressionAttributeValues"] = {f":{name}": {"S": text} for name, text in equal.items()}
    return [result["Item"]["pk"]["S"] for result in client.search_vectors(**request)["SearchResults"]]
