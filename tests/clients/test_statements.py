"""PartiQL by boto3: statements, batches, pages, and the same from any node of a cluster."""

import uuid

import botocore.exceptions
import pytest
from harness import tables


@pytest.fixture
def client(server):
    return server.client()


@pytest.fixture
def table(client):
    with tables.temporary(client, sort_key=True) as name:
        yield name


def run(client, statement, *parameters, **more):
    if parameters:
        more["Parameters"] = list(parameters)
    return client.execute_statement(Statement=statement, **more)


def test_a_table_is_written_and_read(client, table):
    assert run(client, f"""INSERT INTO "{table}" VALUE {{'pk': 'a', 'sk': ?, 'n': 1}}""", {"S": "1"})["Items"] == []
    with pytest.raises(client.exceptions.DuplicateItemException):
        run(client, f"""INSERT INTO "{table}" VALUE {{'pk': 'a', 'sk': '1'}}""")
    updated = run(client, f"""UPDATE "{table}" SET n = n + 1 WHERE pk = 'a' AND sk = '1' RETURNING ALL NEW *""")
    assert updated["Items"] == [{"pk": {"S": "a"}, "sk": {"S": "1"}, "n": {"N": "2"}}]
    read = run(client, f"""SELECT n FROM "{table}" WHERE pk = ? AND sk = '1'""", {"S": "a"}, ReturnConsumedCapacity="TOTAL")
    assert read["Items"] == [{"n": {"N": "2"}}]
    assert read["ConsumedCapacity"]["CapacityUnits"] == 0.5
    with pytest.raises(client.exceptions.ConditionalCheckFailedException):
        run(client, f"""DELETE FROM "{table}" WHERE pk = 'a' AND sk = '1' AND n = 7""")
    run(client, f"""DELETE FROM "{table}" WHERE pk = 'a' AND sk = '1'""")
    assert run(client, f"""SELECT * FROM "{table}" """)["Items"] == []


def test_pages_follow_one_another(client, table):
    for number in range(25):
        client.put_item(TableName=table, Item={"pk": {"S": f"p{number:02}"}, "sk": {"S": "1"}})
    keys = ", ".join(f"'p{number:02}'" for number in range(25))
    found, token = [], {}
    while True:
        page = run(client, f"""SELECT pk FROM "{table}" WHERE pk IN [{keys}] AND sk = '1'""", **token)
        assert len(page["Items"]) <= 10
        found += [item["pk"]["S"] for item in page["Items"]]
        if "NextToken" not in page:
            break
        token = {"NextToken": page["NextToken"]}
    assert found == [f"p{number:02}" for number in range(25)]
    with pytest.raises(botocore.exceptions.ClientError, match="NextToken does not match request"):
        run(client, f"""SELECT pk FROM "{table}" WHERE sk = '1' AND pk IN [{keys}]""", **token)


def test_a_batch_does_what_it_can(client, table):
    answers = client.batch_execute_statement(Statements=[
        {"Statement": f"""INSERT INTO "{table}" VALUE {{'pk': 'a', 'sk': '1'}}"""},
        {"Statement": f"""INSERT INTO "{table}" VALUE {{'pk': 'a'}}"""},
        {"Statement": f"""UPDATE "{table}" SET n = 1 WHERE pk = 'b' AND sk = '1'"""},
    ])["Responses"]
    assert answers[0] == {"TableName": table}
    assert answers[1]["Error"]["Code"] == "ValidationError"
    assert answers[2]["Error"]["Code"] == "ConditionalCheckFailed"


def transact(client, *statements, **more):
    return client.execute_transaction(TransactStatements=[{"Statement": statement} for statement in statements], **more)["Responses"]


def test_a_transaction_does_all_or_nothing(client, table):
    one, two = (f"""INSERT INTO "{table}" VALUE {{'pk': '{name}', 'sk': '1', 'n': 1}}""" for name in ("a", "b"))
    token = str(uuid.uuid4())
    for _ in range(2):
        assert transact(client, one, ClientRequestToken=token) == []
    with pytest.raises(client.exceptions.TransactionCanceledException) as refused:
        transact(client, two, one)
    assert [reason["Code"] for reason in refused.value.response["CancellationReasons"]] == ["None", "DuplicateItem"]
    transact(client, f"""EXISTS(SELECT * FROM "{table}" WHERE pk = 'a' AND sk = '1' AND n = 1)""", two)
    reads = [f"""SELECT n FROM "{table}" WHERE pk = '{name}' AND sk = '1'""" for name in ("a", "b", "c")]
    assert transact(client, *reads) == [{"Item": {"n": {"N": "1"}}}, {"Item": {"n": {"N": "1"}}}, {}]


def test_each_node_of_a_cluster_takes_statements(cluster):
    clients = [cluster.client(number) for number in cluster.numbers]
    with tables.temporary(clients[0], sort_key=True) as table:
        for number in range(30):
            run(clients[number % 3], f"""INSERT INTO "{table}" VALUE {{'pk': 'k{number:02}', 'sk': '1', 'n': {number}}}""")
        keys = ", ".join(f"'k{number:02}'" for number in range(10))
        for client in clients:
            one = run(client, f"""SELECT n FROM "{table}" WHERE pk = 'k07' AND sk = '1'""", ConsistentRead=True)
            assert one["Items"] == [{"n": {"N": "7"}}]
            several = run(client, f"""SELECT n FROM "{table}" WHERE pk IN [{keys}] AND n > 6""", ConsistentRead=True)
            assert [item["n"]["N"] for item in several["Items"]] == ["7", "8", "9"]
            everything = run(client, f"""SELECT n FROM "{table}" WHERE n >= 0""", ConsistentRead=True)
            assert len(everything["Items"]) == 30
            with pytest.raises(client.exceptions.DuplicateItemException):
                run(client, f"""INSERT INTO "{table}" VALUE {{'pk': 'k07', 'sk': '1'}}""")
            changed = client.batch_execute_statement(Statements=[
                {"Statement": f"""UPDATE "{table}" SET n = n + 100 WHERE pk = 'k{number:02}' AND sk = '1' RETURNING MODIFIED NEW *"""}
                for number in range(25)
            ][:24] + [{"Statement": f"""INSERT INTO "{table}" VALUE {{'pk': 'k00'}}"""}])["Responses"]
            assert all("Item" in answer for answer in changed[:24]) and "Error" in changed[24]
            run(client, f"""UPDATE "{table}" SET n = 7 WHERE pk = 'k07' AND sk = '1'""")
            for number in range(24):
                run(client, f"""UPDATE "{table}" SET n = {number} WHERE pk = 'k{number:02}' AND sk = '1'""")


def test_transactions_of_statements_over_the_nodes_of_a_cluster(cluster):
    """Steps that a table's leader on another node takes are planned there again."""
    clients = [cluster.client(number) for number in cluster.numbers]
    with tables.temporary(clients[0]) as left, tables.temporary(clients[0]) as right:
        for number, client in enumerate(clients):
            transact(client, *(f"""INSERT INTO "{table}" VALUE {{'pk': 'k{number}', 'n': 0}}""" for table in (left, right)))
            transact(client, *(f"""UPDATE "{table}" SET n = n + 1 WHERE pk = 'k{number}'""" for table in (left, right)))
            reads = [f"""SELECT n FROM "{table}" WHERE pk = 'k{number}'""" for table in (left, right)]
            for other in clients:
                assert transact(other, *reads) == [{"Item": {"n": {"N": "1"}}}] * 2


def test_a_retry_inserts_once(server, table):
    """An SDK that lost the answer sends the same call again."""
    client = server.client()
    invocation = str(uuid.uuid4())
    client.meta.events.register(
        "before-send.dynamodb.ExecuteStatement",
        lambda request, **_: request.headers.update({"amz-sdk-invocation-id": invocation}) and None,
    )
    for _ in range(2):
        assert run(client, f"""INSERT INTO "{table}" VALUE {{'pk': 'once', 'sk': '1'}}""")["Items"] == []


def test_the_statements_that_consoles_suggest(client, table):
    """As the AWS console and NoSQL Workbench write them: names in double quotes, a semicolon, values as parameters."""
    run(client, f"""INSERT INTO "{table}" VALUE {{'pk':'1','sk':'a','title':'It''s', 'tags': <<'x','y'>>, 'info':{{'year': 2013, 'list': [1, 2.5]}}}};""")
    everything = [{
        "pk": {"S": "1"}, "sk": {"S": "a"}, "title": {"S": "It's"}, "tags": {"SS": ["x", "y"]},
        "info": {"M": {"year": {"N": "2013"}, "list": {"L": [{"N": "1"}, {"N": "2.5"}]}}},
    }]  # fmt: skip
    assert run(client, f'SELECT * FROM "{table}"')["Items"] == everything
    assert run(client, f"""SELECT * FROM "{table}" WHERE "pk" = '1' AND "sk" = 'a'""")["Items"] == everything
    assert run(client, f'select "title", "info"."year" from "{table}" where "pk" = ? and begins_with("sk", ?)', {"S": "1"}, {"S": "a"})["Items"] == [
        {"title": {"S": "It's"}, "year": {"N": "2013"}}
    ]
    run(client, f"""UPDATE "{table}"\nSET "title" = 'new'\nSET "info"."year" = 2014\nREMOVE "tags"\nWHERE "pk" = '1' AND "sk" = 'a'""")
    assert run(client, f"""SELECT "title","tags" FROM "{table}" WHERE "pk" IN ['1','2'] ORDER BY "pk" DESC""")["Items"] == [{"title": {"S": "new"}}]
    gone = run(client, f"""DELETE FROM "{table}" WHERE "pk" = '1' AND "sk" = 'a' RETURNING ALL OLD *""")
    assert gone["Items"][0]["info"] == {"M": {"year": {"N": "2014"}, "list": {"L": [{"N": "1"}, {"N": "2.5"}]}}}


def test_no_statement_stores_an_empty_name(client, table):
    """Such an item spoiled every restore of its table."""
    key = {"pk": {"S": "a"}, "sk": {"S": "1"}}
    client.put_item(TableName=table, Item=key)
    for statement in (
        f"""INSERT INTO "{table}" VALUE {{'pk': 'b', 'sk': '1', 'form': [{{'': 1}}]}}""",
        f"""UPDATE "{table}" SET "" = 1 WHERE pk = 'a' AND sk = '1'""",
        f"""UPDATE "{table}" SET form = {{'': 1}} WHERE pk = 'a' AND sk = '1'""",
    ):
        assert tables.refusal(client.execute_statement, Statement=statement)[:2] == ("ValidationException", "Empty attribute name")
        assert "Error" in client.batch_execute_statement(Statements=[{"Statement": statement}])["Responses"][0]
        tables.refusal(client.execute_transaction, TransactStatements=[{"Statement": statement}])
    assert tables.scan_all(client, table) == [key]
