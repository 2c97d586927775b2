"""PutItem with signatures and a policy beside PutItem that anybody may send, on the same machine, in turns. Both servers get signed
requests; one looks at them (--auth on). Prints rates, processor time a request, and their ratios:

    deploy/python bench/signatures.py --rounds 5 --seconds 5

With --audit both look at them, and one also writes each decision to its audit log.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import random

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from comparison import in_turns, load, work
from comparison.process import run_script
from harness.access import Access, allow, table_arn

REQUESTS = 5_000  # signed for a round, which repeats them: a signature is good for 15 minutes
ARGUMENTS = {"open": [], "signed": ["--auth", "on"], "audited": ["--auth", "on", "--audit", "all"]}


def signed_puts(key, endpoint, settings):
    choices = random.Random(settings.seed)
    signer = SigV4Auth(Credentials(key["AccessKeyId"], key["SecretAccessKey"]), "dynamodb", "us-east-1")
    for _ in range(REQUESTS):
        # No placeholder may be left, since the signature covers the body.
        body = work.filled_in(in_turns.PUTS[0].body, choices.randrange(settings.keys), 0)
        request = AWSRequest("POST", endpoint, headers={"X-Amz-Target": "DynamoDB_20120810.PutItem"}, data=body)
        signer.add_auth(request)
        yield work.Template(1, "/", "PutItem", body, dict(request.headers))


def restart_with_user(server, args):
    """Adds a user who may put items, and restarts the server with `args`. Returns the runner of that user's puts."""
    key = Access(server).user("bench", [allow("dynamodb:PutItem", table_arn(in_turns.TABLE))])
    server.stop()
    server.args = args
    server.start()

    def run(settings):
        return load.sample_of(load.wrk(load.target_of(server), list(signed_puts(key, server.endpoint, settings)), settings))

    return run


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    parser.add_argument("--audit", action="store_true", help="measure --audit all beside the default, both with --auth on")
    options = parser.parse_args()
    names = ("signed", "audited") if options.audit else ("open", "signed")
    with in_turns.filled({name: {} for name in names}) as servers:
        in_turns.compare({name: restart_with_user(servers[name], ARGUMENTS[name]) for name in names}, options)
        if options.audit:
            dropped = servers["audited"].metric('stator_audit_dropped_total{reason="buffer_full"}')
            print(f"events that the audit log dropped: {dropped:.0f}")


if __name__ == "__main__":
    run_script(main)
