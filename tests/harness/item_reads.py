"""Every kind of strongly consistent read of one item, for tests of rules that all of them have to obey."""


def reads_by_key(table, value, sort_value=None):
    """Those of consistent_reads() that name the whole key. They have one order with transactions, also over several items."""
    key, consistent = {"pk": {"S": value}} | ({"sk": {"S": sort_value}} if sort_value else {}), {"ConsistentRead": True}
    get = {"TableName": table, "Key": key}
    condition = " AND ".join(f"{name} = ?" for name in key)
    select = {"Statement": f'SELECT * FROM "{table}" WHERE {condition}', "Parameters": list(key.values())}
    return [
        ("GetItem", get | consistent),
        ("BatchGetItem", {"RequestItems": {table: {"Keys": [key]} | consistent}}),
        ("TransactGetItems", {"TransactItems": [{"Get": get}]}),
        ("ExecuteStatement", select | consistent),
        ("BatchExecuteStatement", {"Statements": [select | consistent]}),
        ("ExecuteTransaction", {"TransactStatements": [select]}),
    ]


def consistent_reads(table, value, sort_value=None, local_index=None):
    """Pairs of an operation and a request that read the item whose key 'pk' is the string `value`. GetItem comes first."""
    reads, values = reads_by_key(table, value, sort_value), {"ExpressionAttributeValues": {":k": {"S": value}}}
    for index in [None, local_index] if local_index else [None]:
        source = {"TableName": table, "ConsistentRead": True} | ({"IndexName": index} if index else {})
        name = f'"{table}"."{index}"' if index else f'"{table}"'
        reads += [
            ("Query", source | values | {"KeyConditionExpression": "pk = :k"}),
            ("Scan", source | values | {"FilterExpression": "pk = :k"}),
            ("ExecuteStatement", {"Statement": f"SELECT * FROM {name} WHERE begins_with(pk, '{value}')", "ConsistentRead": True}),
        ]
    return reads


def item_in(response, value):
    """Finds the item or the key whose 'pk' is the string `value`, anywhere in a response. Returns None if there is none."""
    if isinstance(response, dict) and "pk" in response:
        return response if response["pk"] == {"S": value} else None
    parts = response.values() if isinstance(response, dict) else response if isinstance(response, list) else []
    return next(filter(None, (item_in(part, value) for part in parts)), None)


def is_complete(response):
    """Whether an item that a successful read has not returned does not exist."""
    if any(response.get(field) for field in ("UnprocessedKeys", "LastEvaluatedKey", "NextToken")):
        return False
    parts = response.get("Responses")
    return not (isinstance(parts, list) and any("Error" in part for part in parts))


def is_server_failure(response):
    """Whether a request for one item failed through no fault of the client. A batch may report that with status 200."""
    if response.status != 200:
        return response.status >= 500
    body = response.json()
    if "UnprocessedKeys" in body:
        return bool(body["UnprocessedKeys"])
    return any(part.get("Error", {}).get("Code") == "InternalServerError" for part in body.get("Responses", []))
