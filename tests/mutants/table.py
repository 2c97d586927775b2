"""Hunts every mutant and writes the seed that finds it to tests/data/mutants.json. tests/run --mutants calls it.

    table.py [--seconds N] [--again] [name...]    N seconds a mutant at most (default 600); of those named only

A recorded seed is tried first, and replaced if it no longer finds its bug; --again ignores it. The exit code is 1 if a bug was
not found, unless it is a known blind spot.
"""

import argparse
import dataclasses
import json
import sys

from .hunt import BLIND_SPOTS, TOP, Found, find, mutants

RESULTS = TOP / "tests/data/mutants.json"


def load():
    return {name: Found(**found) for name, found in json.loads(RESULTS.read_text()).items()} if RESULTS.exists() else {}


def save(results):
    ordered = {mutant["name"]: dataclasses.asdict(results[mutant["name"]]) for mutant in mutants() if mutant["name"] in results}
    RESULTS.write_text(json.dumps(ordered, indent=1) + "\n")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--again", action="store_true")
    parser.add_argument("names", nargs="*")
    arguments = parser.parse_args()
    known = {mutant["name"]: mutant for mutant in mutants()}
    if unknown := set(arguments.names) - known.keys():
        parser.error(f"mutants.toml has no {', '.join(sorted(unknown))}")
    results, names, missing = load(), arguments.names or list(known), []
    for name in names:
        recorded = None if arguments.again else results.get(name)
        found = find(known[name], recorded, seconds=arguments.seconds)
        print(f"{name:44}", f"seed {found.seed} after {found.seconds:.1f} s: {found.by}" if found else "not found", flush=True)
        if not found:
            missing.append(name)  # Its record stays, because it shows how rare the bug is.
        elif not recorded or found.seed != recorded.seed:
            results[name] = found
            save(results)
    print(f"found {len(names) - len(missing)} of {len(names)}", *missing, sep="\n  ")
    sys.exit(1 if set(missing) - BLIND_SPOTS else 0)


if __name__ == "__main__":
    main()
