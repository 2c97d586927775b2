"""The published measurements: a JSON file for each part in bench/results, from which the docs are written."""
import json
import pathlib
import re
from typing import Any

Raw = dict[str, Any]  # what one part measured
FOLDER = pathlib.Path(__file__).resolve().parents[1] / "results"
ROUNDS_MIN, SECONDS_MIN = 3, 2
FILL_SECONDS_MIN, FILL_INTERVAL_S = 240, 10


def too_short(rounds: int, seconds: int) -> str | None:
    """Why such rounds are not published, if they are not."""
    if rounds >= ROUNDS_MIN and seconds >= SECONDS_MIN:
        return None
    return f"published figures need at least {ROUNDS_MIN} rounds of {SECONDS_MIN} s, not {rounds} of {seconds} s"


def fill_too_short(seconds: int, interval: int) -> str | None:
    if seconds >= FILL_SECONDS_MIN and interval == FILL_INTERVAL_S:
        return None
    return f"a published fill needs at least {FILL_SECONDS_MIN} s in intervals of {FILL_INTERVAL_S} s, not {seconds} s in intervals of {interval} s"


def text_of(raw: Raw) -> str:
    """Small and readable in a diff: three decimals, and each innermost object or list on one line."""
    rounded = json.loads(json.dumps(raw), parse_float=lambda text: round(float(text), 3))
    innermost = re.compile(r"[\[{]\n[^\[\]{}]*[\]}]")
    return innermost.sub(lambda found: re.sub(r"\n *", " ", found[0]), json.dumps(rounded, indent=1)) + "\n"


def save(part: str, raw: Raw, folder: pathlib.Path = FOLDER) -> None:
    folder.mkdir(exist_ok=True)
    (folder / f"{part}.json").write_text(text_of(raw))


def load(part: str, folder: pathlib.Path = FOLDER) -> Raw:
    """Empty if that part was never published."""
    path = folder / f"{part}.json"
    return json.loads(path.read_text()) if path.exists() else {}
