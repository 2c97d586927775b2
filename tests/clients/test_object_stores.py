"""What an object store says is read, not inferred: ranges, ETags and the kind of address that it wants."""

import hashlib
import http.server
import itertools
import json
import os
import re
import threading
from urllib.parse import parse_qs, quote_plus, unquote, urlsplit

import pytest
from harness import tables
from harness.bulk_put import BulkPut
from harness.mock_http import MockHttpServer
from harness.waiting import wait_until

ROWS = "pk,n\n" + "".join(f"k{number:03},{number}\n" for number in range(100))


def error(status, code):
    return status, f"<Error><Code>{code}</Code></Error>".encode(), {}


class Store:
    """The bucket `files` in memory. It ignores If-Match, and its ETags are no MD5 sums, as those of encrypted objects."""

    def __init__(self):
        self.objects = {}
        self.hosts = []
        self.refuses_path_style = False
        self.range_bytes_max = 1 << 30
        self.states_total = True
        self.encodes_keys = False
        self.failures = []  # answers to the next uploads
        self.after_read = lambda: None

    def etag(self, key):
        return hashlib.sha256(self.objects[key]).hexdigest()[:32]

    def answer(self, request, body):
        url, host = urlsplit(request.path), request.headers["Host"]
        self.hosts.append(host.partition(":")[0])
        virtual = host.lower().startswith("files.")
        if self.refuses_path_style and not virtual:
            return error(403, "SecondLevelDomainForbidden")
        key = unquote(url.path if virtual else url.path.removeprefix("/files")).removeprefix("/")
        if not key:
            prefix = parse_qs(url.query).get("prefix", [""])[0]
            encode = quote_plus if self.encodes_keys else str
            keys = "".join(f"<Contents><Key>{encode(name)}</Key></Contents>" for name in self.objects if name.startswith(prefix))
            keys += "<EncodingType>url</EncodingType>" if self.encodes_keys else ""
            return 200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{keys}</ListBucketResult>".encode(), {}
        if request.command == "PUT":
            if self.failures:
                return self.failures.pop()
            self.objects[key] = body
            return 200, b"", {"ETag": f'"{self.etag(key)}"'}
        whole = self.objects[key]
        first, last = map(int, re.findall(r"\d+", request.headers["Range"]))
        part = whole[first : last + 1][: self.range_bytes_max]
        if not part:
            return 416, b"", {}
        total = len(whole) if self.states_total else "*"
        headers = {"ETag": f'"{self.etag(key)}"', "Content-Range": f"bytes {first}-{first + len(part) - 1}/{total}"}
        self.after_read()
        return 206, part, headers


@pytest.fixture
def store():
    state = Store()

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self):
            status, body, headers = state.answer(self, self.rfile.read(int(self.headers.get("Content-Length", 0))))
            self.send_response(status)
            for name, value in {"Content-Length": len(body), **headers}.items():
                self.send_header(name, str(value))
            self.end_headers()
            self.wfile.write(body)

        do_PUT = do_GET

        def log_message(self, *_):
            pass

    with MockHttpServer(("127.0.0.1", 0), Handler) as listener:
        # libcurl itself resolves localhost and all names below it to the loopback address.
        state.endpoint = f"http://localhost:{listener.server_port}"
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        yield state
        listener.shutdown()


@pytest.fixture
def server(store, own_server, tmp_path):
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}
    return own_server(args=["--s3-endpoint", store.endpoint], env=environment)


def run_import(client, bucket="files", **source):
    table = {
        "TableName": "Rows", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    }
    begun = client.import_table(S3BucketSource={"S3Bucket": bucket, **source}, InputFormat="CSV", TableCreationParameters=table)

    def described():
        return client.describe_import(ImportArn=begun["ImportTableDescription"]["ImportArn"])["ImportTableDescription"]

    wait_until(lambda: described()["ImportStatus"] != "IN_PROGRESS", "the import ends")
    return described()


def imported_rows(client):
    assert run_import(client)["ImportStatus"] == "COMPLETED"
    return "pk,n\n" + "".join(sorted(f"{item['pk']['S']},{item['n']['S']}\n" for item in tables.scan_all(client, "Rows")))


@pytest.mark.parametrize("states_total", [True, False])
def test_a_short_range_is_not_the_end_of_an_object(store, server, states_total):
    store.objects["rows.csv"], store.range_bytes_max, store.states_total = ROWS.encode(), 301, states_total
    assert imported_rows(server.client()) == ROWS


@pytest.mark.parametrize("range_bytes_max", [301, 1 << 30], ids=["within a pass", "between passes"])
def test_two_versions_of_a_file_are_never_mixed(store, server, range_bytes_max):
    newer = ROWS.replace("k0", "é")
    store.objects["rows.csv"], store.range_bytes_max = newer.encode("cp1252"), range_bytes_max
    store.after_read = lambda: store.objects.update({"rows.csv": newer.encode()})
    assert imported_rows(server.client()) == newer


def test_a_store_that_refuses_paths_gets_the_bucket_in_the_host_name(store, server):
    store.objects["rows.csv"], store.refuses_path_style = ROWS.encode(), True
    assert imported_rows(server.client()) == ROWS
    assert store.hosts[0] == "localhost" and set(store.hosts[1:]) == {"files.localhost"}


def test_the_profile_can_ask_for_virtual_hosts(store, tmp_path, request):
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/config").write_text("[default]\ns3 =\n  addressing_style = virtual\n")
    store.objects["rows.csv"] = ROWS.encode()
    assert imported_rows(request.getfixturevalue("server").client()) == ROWS
    assert set(store.hosts) == {"files.localhost"}


def test_a_manifest_has_the_etag_of_the_store(store, server):
    client = server.client()
    table = tables.create(client)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    store.failures = [error(409, "OperationAborted")]
    client.export_table_to_point_in_time(TableArn=client.describe_table(TableName=table)["Table"]["TableArn"], S3Bucket="files")
    wait_until(lambda: any(key.endswith("manifest-summary.json") for key in list(store.objects)), "the export ends")
    listed = json.loads(next(body for key, body in store.objects.items() if key.endswith("manifest-files.json")))
    assert listed["etag"] == store.etag(listed["dataFileS3Key"])


def test_the_service_may_have_credentials_in_its_new_data_folder(store, own_server, tmp_path):
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/credentials").write_text("[default]\naws_access_key_id = key\naws_secret_access_key = secret\n")
    store.objects["rows.csv"] = ROWS.encode()
    service = own_server(data_dir=tmp_path, args=["--s3-endpoint", store.endpoint], env={"HOME": str(tmp_path)})
    assert imported_rows(service.client()) == ROWS


@pytest.mark.parametrize("encodes_keys", [True, False])
def test_keys_are_decoded_only_if_the_store_has_encoded_them(store, server, encodes_keys):
    store.objects["a b+c%41.csv"], store.encodes_keys = ROWS.encode(), encodes_keys
    assert imported_rows(server.client()) == ROWS


# A page of a listing has 1,000 keys.
LISTINGS = {
    "control characters and siblings": ["a b", "a+b", "a%20b", "a&<b", "a\x1fb", "a/c", "aä/€ +", *(f"a/\x01{n}" for n in range(1000))],
    "a marker ends the page": [*(f"ab/a/{n}" for n in range(999)), "ab/z/", "ab/z/1", "ab/z/2"],
    "an empty folder is last": ["ab/a/", "ab/a/1", "ab/b", "ab/empty/"],
}


@pytest.mark.parametrize("keys", LISTINGS.values(), ids=list(LISTINGS))
def test_a_listing_has_every_key_under_its_prefix(object_store, own_server, keys):
    bucket, s3 = object_store.bucket(), object_store.client()
    for number, key in enumerate(keys):
        s3.put_object(Bucket=bucket.name, Key=key, Body=b"" if key.endswith("/") else f"pk\n{number}\n".encode())
    client = own_server(env=os.environ | object_store.bucket().environment()).client()
    assert run_import(client, bucket.name, S3KeyPrefix="a")["ImportStatus"] == "COMPLETED"
    assert len(tables.scan_all(client, "Rows")) == sum(not key.endswith("/") for key in keys)


def test_an_object_that_the_store_shows_as_a_folder_fails_the_import(object_store, own_server):
    bucket = object_store.bucket()
    for key in ("a", "a/b"):
        object_store.client().put_object(Bucket=bucket.name, Key=key, Body=ROWS.encode())
    client = own_server(env=os.environ | object_store.bucket().environment()).client()
    assert "has the name of a folder" in run_import(client, bucket.name)["FailureMessage"]


def test_a_bulk_put_stops_listing_at_its_limit(store, server, tmp_path):
    pages = itertools.count()

    def endless_listing(*_):
        page = next(pages)
        keys = "".join(f"<Contents><Key>{put.table}/in/{page}-{number}</Key></Contents>" for number in range(1000))
        more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{page}</NextContinuationToken>"
        return 200, f"<ListBucketResult>{more}{keys}</ListBucketResult>".encode(), {}

    store.answer = endless_listing
    put = BulkPut(server.client(), tmp_path / "files", tables.create(server.client()), {})
    put.output = {"OutputType": []}
    assert put.start().ended()["FailureCode"] == "S3ObjectsCountLimitExceeded"
    assert next(pages) < 60
