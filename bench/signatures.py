"""PutItem with signatures and a policy beside PutItem that anybody may send, on the same machine, in turns. Both servers get signed
requests; one looks at them (--auth on). Prints rates, processor time a request, and their ratios:

    deploy/python bench/signatures.py --rounds 5 --seconds 5

With --audit both look at them, and one also writes each decision to its audit log.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import json
import pathlib
import random
import sys

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "tests"), str(HERE / "side_by_side")]
import in_turns
import side_by_side
from harness.access import Access, allow, table_arn
from harness.server import Server

REQUESTS = (
    5_000  # signed for a round, which repeats them: a signature is good for 15 minutes
)
ARGUMENTS = {"open": [], "signed": ["--auth", "on"], "audited": ["--auth", "on", "--audit", "all"]}


def start(name):
    """A server with items and a user who may put more. Returns it with the user's key."""
    server = Server(data_dir=side_by_side.fresh_folder(name))
    server.start()
    side_by_side.fill(server)
    key = Access(server).user(
        "bench", [allow("dynamodb:PutItem", table_arn(side_by_side.TABLE))]
    )
    server.stop()
    server.args = ARGUMENTS[name]
    server.start()
    return server, key


def sign(key, seed, path):
    """Writes requests as side_by_side/signed_put.lua reads them."""
    choices = random.Random(seed)
    signer = SigV4Auth(
        Credentials(key["AccessKeyId"], key["SecretAccessKey"]), "dynamodb", "us-east-1"
    )
    headers = {"Host": "bench", "X-Amz-Target": "DynamoDB_20120810.PutItem"}
    with open(path, "w", encoding="utf-8") as file:
        for _ in range(REQUESTS):
            item = {
                "pk": {"S": f"{choices.randrange(1_000_000):08}"},
                "f": {"S": "x" * 87},
            }
            body = json.dumps({"TableName": side_by_side.TABLE, "Item": item})
            request = AWSRequest("POST", "http://bench/", headers=headers, data=body)
            signer.add_auth(request)
            file.write(
                f"{request.headers['X-Amz-Date']}\t{request.headers['Authorization']}\t{body}\n"
            )


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    parser.add_argument("--audit", action="store_true", help="measure --audit all beside the default, both with --auth on")
    options = parser.parse_args()
    servers, keys = {}, {}

    def prepare(name, number):
        requests = side_by_side.WORK / f"requests-{name}"
        sign(keys[name], number, requests)
        return [requests]

    try:
        for name in ("signed", "audited") if options.audit else ("open", "signed"):
            servers[name], keys[name] = start(name)
        in_turns.compare(servers, options, kind="signed PutItem", prepare=prepare)
        if options.audit:
            dropped = servers["audited"].metric('stator_audit_dropped_total{reason="buffer_full"}')
            print(f"events that the audit log dropped: {dropped:.0f}")
    finally:
        for server in servers.values():
            server.end()


if __name__ == "__main__":
    main()
