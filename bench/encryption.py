"""PutItem with an encrypted data folder beside one without, on the same machine, in turns. Prints rates, processor time a request, and
their ratios:

    deploy/python bench/encryption.py --rounds 5 --seconds 5
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "tests"), str(HERE / "side_by_side")]
import in_turns
import side_by_side
from harness.server import Server

ARGUMENTS = {"clear": [], "encrypted": ["--encrypt-data", "on"]}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    options = parser.parse_args()
    servers = {name: Server(data_dir=side_by_side.fresh_folder(name), args=args) for name, args in ARGUMENTS.items()}
    with in_turns.filled(servers):
        in_turns.compare(servers, options)


if __name__ == "__main__":
    main()
