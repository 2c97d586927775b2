"""Times the commands that handle a whole table, at two sizes. No time should grow faster than the table.

    deploy/python bench/commands.py [--items 5000]

Each command runs against one process on disk, first with --items items and then with ten times as many. The seed decides the items.
"""

import argparse
import csv
import json
import pathlib
import random
import resource
import shlex
import string
import subprocess
import time
from collections.abc import Iterator

from comparison import shared, tables
from comparison.options import at_least
from comparison.process import Failed, run_script, say

GROWTH = 10
# In this order, since later ones use the tables and files of earlier ones.
COMMANDS = {
    "import, JSON": "import orders.jsonl Orders --key id",
    "import, CSV": "import orders.csv FromCsv --key id",
    "export": "export Orders exported.jsonl",
    "export --plain-json": "export Orders plain.jsonl --plain-json",
    "import of that export": "import exported.jsonl Again --key id",
    "diff of equal tables": "diff Orders Again",
    "sql, all items as a table": "sql 'SELECT * FROM Orders'",
    "sql, all items as CSV": "sql 'SELECT * FROM Orders' -o csv",
    "sql --file, a statement for each tenth item": "sql --file statements.sql",
    "table update --index": "table update FromCsv --index ByCity=city:S",
    "backup create": "backup create Orders --name Saved",
    "backup restore": "backup restore Saved Restored",
    "backup verify": "backup verify {archive}",
    "restore into a file": "restore --from {archive} --table Orders --output restored.jsonl",
    "sql --all, UPDATE": "sql --all 'UPDATE Again SET quantity = quantity + 1 WHERE quantity >= 0'",
    "diff of different tables": "diff Orders Again",
    "copy": "copy Orders --from {endpoint} --to {other}",
    "copy --verify": "copy Orders --from {endpoint} --to {other} --verify",
    "sql --all, DELETE": "sql --all 'DELETE FROM Again WHERE quantity >= 0'",
    "table delete": "table delete FromCsv",
}
EXIT_CODES = {"diff of different tables": 1}


def orders(count: int, seed: int) -> Iterator[dict[str, object]]:
    chance = random.Random(seed)
    words = ["".join(chance.choices(string.ascii_lowercase + "äé", k=chance.randint(2, 10))) for _ in range(2000)]
    for number in range(count):
        yield {
            "id": f"order-{number}", "city": chance.choice(words[:50]), "quantity": chance.randrange(100), "paid": chance.random() < 0.9,
            "price": chance.randrange(10**6) / 4, "note": ", ".join(chance.choices(words, k=chance.randrange(1, 40))),
            "lines": [{"product": chance.choice(words), "count": chance.randrange(9)} for _ in range(chance.randrange(4))],
        }  # fmt: skip


def write_files(folder: pathlib.Path, count: int, seed: int) -> None:
    (folder / "orders.jsonl").write_text("".join(json.dumps(order) + "\n" for order in orders(count, seed)))
    with (folder / "orders.csv").open("w", newline="") as file:
        writer = csv.DictWriter(file, ["id", "city", "quantity", "paid", "price", "note"], extrasaction="ignore")
        writer.writeheader()
        writer.writerows(orders(count, seed))
    statements = (f"UPDATE FromCsv SET quantity = 0 WHERE id = 'order-{number}';\n" for number in range(0, count, 10))
    (folder / "statements.sql").write_text("".join(statements))


def children_seconds() -> float:
    """The CPU time of the commands that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def time_commands(binary: pathlib.Path, count: int, seed: int) -> dict[str, tuple[float, float]]:
    """Returns the seconds of each command, and those of its own CPU time."""
    times = {}
    with shared.scratch_folder() as folder, shared.serving(binary) as server, shared.serving(binary) as other:
        write_files(folder, count, seed)
        environment = {"HOME": str(folder), "AWS_ENDPOINT_URL": server.endpoint, "AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any"}
        names = {"endpoint": server.endpoint, "other": other.endpoint, "archive": pathlib.Path(server.data_dir) / "archive"}
        for title, line in COMMANDS.items():
            command = [str(binary), *(word.format(**names) for word in shlex.split(line))]
            begun, used = time.monotonic(), children_seconds()
            done = subprocess.run(command, cwd=folder, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=False)
            times[title] = time.monotonic() - begun, children_seconds() - used
            if done.returncode != EXIT_CODES.get(title, 0):
                raise Failed(f"stator {line}: {done.stderr.strip()[-300:]}")
            say(f"{title}, {count:,} items: {times[title][0]:.2f} s")
    return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the program to measure")
    parser.add_argument("--items", type=at_least(10), default=5000, help="items of the smaller table [5000]")
    parser.add_argument("--seed", type=int, default=1, help="of the items [1]")
    chosen = parser.parse_args()
    sizes = (chosen.items, GROWTH * chosen.items)
    small, large = (time_commands(chosen.binary.resolve(), count, chosen.seed) for count in sizes)
    columns = [*(f"{count:,} items, s" for count in sizes), "Growth", "Own CPU time for an item, µs"]
    figures = {title: (small[title][0], seconds, seconds / small[title][0], 1e6 * used / sizes[1]) for title, (seconds, used) in large.items()}
    print(tables.table("Command", columns, [[title, *map(tables.number, row)] for title, row in figures.items()]))


if __name__ == "__main__":
    run_script(main)
