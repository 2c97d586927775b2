"""Every operation that a header of api/ declares has an entry in the registry, and with it its properties."""

import pathlib
import re

API = pathlib.Path(__file__).resolve().parents[2] / "api"


def test_every_operation_is_registered():
    headers = "".join(path.read_text() for path in API.rglob("*.h"))
    bases = dict(re.findall(r"class (\w+)(?: final)? : public (?:\w+::)?(?:Internal<)?(\w+)", headers))

    def is_operation(name):
        return name == "Operation" or (name in bases and is_operation(bases[name]))

    declared = {name for kind, name in re.findall(r"extern const (\w+) (k\w+);", headers) if is_operation(kind)}
    registry = "".join(path.read_text() for path in (API / "registry").glob("*.cpp"))
    assert "kPutItem" in declared
    assert declared == set(re.findall(r"\{(k\w+),\s+k\w+Work\b", registry))
