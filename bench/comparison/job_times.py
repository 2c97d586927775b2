"""Times an import, a backup of its table and the restore of that backup, for the benchmarks that report them."""

import json
import pathlib
import subprocess
import time

ITEM_BYTES = 1000
JOBS = ("import", "backup", "restore")


def write_items(path: pathlib.Path, count: int) -> pathlib.Path:
    with path.open("w") as file:
        file.writelines(json.dumps({"id": f"{n:09}", "f": "x" * (ITEM_BYTES - 30)}) + "\n" for n in range(count))
    return path


def time_jobs(binary: pathlib.Path, endpoint: str, items: pathlib.Path) -> dict[str, float]:
    """The seconds of each of JOBS."""
    seconds = {}

    def run(job: str, *words: str) -> str:
        begun = time.monotonic()
        done = subprocess.run([binary, *words, "--endpoint", endpoint], check=True, capture_output=True, text=True)
        seconds[job] = time.monotonic() - begun
        return done.stdout

    run("import", "import", str(items), "--table", "Large", "--key", "id")
    arn = run("backup", "backup", "create", "Large").strip().splitlines()[-1]
    run("restore", "backup", "restore", arn, "Restored")
    return seconds
