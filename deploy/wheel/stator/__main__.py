"""The command `stator`, and `python -m stator`: becomes the program, so that signals and exit codes are its own."""

import os
import sys

from stator.server import ServerError, binary


def main() -> None:
    try:
        path = str(binary())
    except ServerError as error:
        sys.exit(f"stator: {error}")
    os.execv(path, ["stator", *sys.argv[1:]])


if __name__ == "__main__":
    main()
