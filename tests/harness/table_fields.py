"""Reads model/table_fields.h, so that tests expect of each restore, replica and copy what that list declares."""

import functools
import re

from harness.server import ROOT

# The name under which round_trip.read_settings() shows each field that is carried, or None if clients cannot compare it.
SETTING_OF_FIELD = {
    "name": None,
    "next_index_number": None,
    "key": "key",
    "attribute_definitions": "attributes",
    "local_indexes": "indexes",
    "global_indexes": "indexes",
    "billing_mode": "billing",
    "throughput": "capacity",
    "on_demand": "capacity",
    "kms_key": "encrypted",
    "warm": "warm throughput",
    "streams": "stream",
    "table_class": "class",
}


@functools.cache
def carriers_of_settings() -> list[tuple[str, set[str]]]:
    """Returns each setting with all its carriers, including the implied ones. Other fields are shown under their own names."""
    header = (ROOT / "model/table_fields.h").read_text()
    implied: dict[str, set[str]] = {}
    for carrier, included in re.findall(r"^  (k\w+) = \d+(?: \| (k\w+))?,", header, re.MULTILINE):
        implied[carrier] = {carrier} | implied.get(included, set())
    settings = []
    for field, declared in re.findall(r"\bF\((\w+), +([\w |]+)\)", header):
        carriers = {one for carrier in declared.split(" | ") for one in implied[carrier]} - {"kNotCarried", "kRecordHead"}
        if carriers and (setting := SETTING_OF_FIELD.get(field, field.replace("_", " "))):
            settings.append((setting, carriers))
    return settings


def settings_lost_by(carrier: str) -> tuple[str, ...]:
    return tuple(setting for setting, carriers in carriers_of_settings() if carrier not in carriers)
