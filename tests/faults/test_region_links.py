"""The link between real regions: a broken or slow link, a new address, and a copy with a limit. The simulator has the rest."""

import json
import re

import pytest
from harness import tables
from harness.owned import ended_after
from harness.ports import free_ports
from harness.region_wires import Wires
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    items_of,
    make_strong,
    pair,
    table_status,
    update_replica,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until


@pytest.fixture
def made(request):
    with ended_after(request) as owned:
        yield owned


@pytest.fixture
def start(made, tmp_path):
    def start_region(name, *args):
        made.append(region := Region(name, args=args, data_dir=tmp_path / name))
        region.start()
        return region

    return start_region


def test_all_regions_serve_a_strong_table_while_one_link_is_down(start, made):
    east, west, south = regions = [start(name) for name in (EAST, WEST, SOUTH)]
    made.append(wires := Wires(*regions))
    table = tables.create(east.client())
    make_strong(east.client(), table, [WEST, SOUTH])
    for other in (west, south):  # whichever region leads, one of these links is its own
        wires.set_cut(east, other, True)
        wait_until(lambda name=other.name: east.pairs()[name]["state"] == "unreachable", "the link is down")
        assert f"region {other.name} is unreachable" in east.run("cluster", "status", "--check", code=1).stdout
        for region in regions:
            key = {"pk": {"S": f"{region.name} without {other.name}"}}
            region.client(attempts=5).put_item(TableName=table, Item=key)
            assert "Item" in other.client(attempts=5).get_item(TableName=table, Key=key, ConsistentRead=True)
        wires.set_cut(east, other, False)
        east.wait_until_connected(other)


def test_a_region_catches_up_with_a_strong_table_over_a_slow_link(start, made):
    """What it lacks takes longer to send than a journal's message may. Such messages were dropped, and sent again, forever."""
    east, west, south = regions = [start(name) for name in (EAST, WEST, SOUTH)]
    made.append(wires := Wires(*regions))
    table = tables.create(east.client())
    make_strong(east.client(), table, [WEST, SOUTH])
    for other in (east, west):
        wires.set_cut(other, south, True)
    writer, reader, items = east.client(attempts=5), south.client(), 40
    for number in range(items):
        writer.put_item(TableName=table, Item={"pk": {"S": str(number)}, "value": {"S": "x" * 30_000}})
    wires.delay_s, wires.bytes_per_second = 0.04, 250_000
    for other in (east, west):
        wires.set_cut(other, south, False)
    wait_until(lambda: len(items_of(reader, table)) == items, "the south has every item")


def test_a_region_stores_the_new_address_of_another(start):
    east, west = start(EAST), start(WEST)
    pair(east, west)
    table = tables.create(east.client())
    add_replica(east.client(), table, WEST)
    west.stop()
    address = west.args[west.args.index("--region-addr") + 1] = f"127.0.0.1:{free_ports(1)[0]}"
    west.start()
    east.client().put_item(TableName=table, Item={"pk": {"S": "ada"}})
    wait_until(lambda: items_of(west.client(), table), "the write reaches the new address")
    assert json.loads(west.description())["addresses"] == [address]

    west.stop()
    east.stop()
    east.start()
    wait_until(lambda: address in east.pairs()[WEST].get("error", ""), "the east tries the new address by itself")


def test_a_copy_with_a_limit_shows_what_is_left(start):
    east, west = start(EAST, "--region-copy-limit", "8"), start(WEST)
    pair(east, west)
    table = tables.create(east.client())
    items = 10
    for number in range(items):
        east.client().put_item(TableName=table, Item={"pk": {"S": str(number)}, "value": {"S": "x" * 390_000}})
    update_replica(east.client(), table, "Create", WEST)

    def shows_progress():
        left = re.search(rf"{table} is being copied to {WEST}; items left: about (\d+)", east.run("region", "list").stdout)
        return left and int(left[1]) <= items

    wait_until(shows_progress, "the status shows the copy")
    wait_until(lambda: table_status(west.client(), table) == "ACTIVE", "the copy ends")
    assert len(items_of(west.client(), table)) == items
