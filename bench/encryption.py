"""PutItem with an encrypted data folder beside one without, on the same machine, in turns. Prints rates, processor time a request, and
their ratios:

    deploy/python bench/encryption.py --rounds 5 --seconds 5
"""

import argparse
import secrets

from comparison import in_turns
from comparison.process import run_script


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    options = parser.parse_args()
    encrypted = ["--encrypt-data", "on", "--master-key", f"command:echo {secrets.token_hex(32)}"]
    with in_turns.filled({"clear": {}, "encrypted": {"args": encrypted}}) as servers:
        in_turns.compare(in_turns.runners(servers, in_turns.PUTS), options)


if __name__ == "__main__":
    run_script(main)
