"""A server with --auth on and a plain data folder gives no table a KMS key, whichever way the table would get it."""

import json

import pytest
from harness import tables
from harness.access import Access
from harness.archive_site import TABLE, Site, stator
from harness.encryption import ENCRYPTED, MASTER_KEY
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, add_replica, pair, when_free
from harness.waiting import wait_until

AUTH = ["--auth", "on"]
SSE = {"Enabled": True, "SSEType": "KMS"}
REMEDY = "Start all nodes with --encrypt-data on"
NEW_TABLE = {
    "TableName": "keyed",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
    "SSESpecification": SSE,
}


def is_refused(call, **arguments):
    code, message = tables.refusal(call, **arguments)
    return code == "ValidationException" and REMEDY in message


def test_no_operation_gives_a_table_a_key(own_server, tmp_path):
    site = Site(own_server, tmp_path, args=MASTER_KEY)
    tables.create(site.client, name=TABLE, SSESpecification=SSE)
    site.recover()
    keyed_backup, second = site.back_up(), site.archived()
    access = Access(site.server)
    key = access.user("operator", rights=True)
    site.server.stop()
    site.server.args += AUTH
    site.server.start()
    client = access.client(key)
    plain = tables.create(client, SSESpecification={"Enabled": False})

    assert is_refused(client.create_table, **NEW_TABLE)
    assert is_refused(client.update_table, TableName=plain, SSESpecification=SSE)
    assert is_refused(client.import_table, S3BucketSource={"S3Bucket": "files"}, InputFormat="CSV", TableCreationParameters=NEW_TABLE)
    assert is_refused(client.restore_table_from_backup, TargetTableName="copy", BackupArn=keyed_backup)
    assert is_refused(client.restore_table_to_point_in_time, SourceTableName=TABLE, TargetTableName="copy", RestoreDateTime=second)
    where = {"key": (key["AccessKeyId"], key["SecretAccessKey"]), "code": 1}
    (tmp_path / "table.json").write_text(json.dumps(NEW_TABLE))
    assert REMEDY in stator("init", tmp_path / "table.json", "--endpoint", site.server.endpoint, **where).stderr

    client.restore_table_from_backup(TargetTableName="copy", BackupArn=keyed_backup, SSESpecificationOverride={"Enabled": False})
    client.update_table(TableName=TABLE, DeletionProtectionEnabled=False)  # a table that has a key can still be changed
    client.delete_table(TableName=TABLE)
    restore = ["restore", "--from", site.archive, "--all", "--id", keyed_backup.rpartition("/")[2]]
    assert REMEDY in stator(*restore, "--endpoint", site.server.endpoint, **where).stderr

    site.server.stop()
    site.server.args += ["--encrypt-data", "on"]
    site.server.start()
    client.create_table(**NEW_TABLE)


@pytest.mark.parametrize("args", [[], ENCRYPTED])
def test_a_cluster_refuses_unless_it_encrypts(own_cluster, args):
    cluster = own_cluster(args=[*AUTH, *args])
    key = json.loads(stator("user", "add", "operator", "--admin-rights", "--output", "json", "--data-dir", cluster.data_dir).stdout)
    (cluster.data_dir.parent / "table.json").write_text(json.dumps(NEW_TABLE))
    init = ["init", cluster.data_dir.parent / "table.json", "--endpoint", cluster.endpoint(1)]
    done = stator(*init, key=(key["AccessKeyId"], key["SecretAccessKey"]), code=0 if args else 1)
    assert (REMEDY in done.stderr) != bool(args)


def test_a_global_table_gets_no_key_and_one_that_has_a_key_gets_replicas(request, tmp_path):
    with ended_after(request) as made:
        made += [Region(name, data_dir=tmp_path / name) for name in (EAST, WEST)]
        east, west = made
        for region in made:
            region.start()
        tables.create(east.client(), name="keyed", SSESpecification=SSE)
        key = Access(east).user("operator", rights=True)
        for region in made:
            region.stop()
            region.args += AUTH
            region.start()
        wait_until(lambda: all("auth=on" in one.description() for one in made), "auth is required")
        pair(east, west)
        client = east.client(key=key)
        for table in (tables.create(client, name="plain"), "keyed"):
            add_replica(client, table, WEST)
        assert is_refused(lambda: when_free(client.update_table, TableName="plain", SSESpecification=SSE))
