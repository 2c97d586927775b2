"""Writers whose history is known, to check what a backup has: each has items of its own, and makes one change after the other,
repeated until it is acknowledged. So of each writer a table has the first changes, up to one of them, at any moment."""

import itertools
import math
import random
import time

from harness import tables
from harness.balanced import balanced_client
from harness.waiting import wait_until
from harness.workload import Workload, ignoring_outages

KEYS = 30  # of each writer; few, so that items are changed and deleted again and again


class WritersInOrder(Workload):
    def __init__(self, cluster, table, seed, writers=3):
        self.histories = [[] for _ in range(writers)]  # (begun, acknowledged, key, value or None)
        super().__init__(cluster, table)
        for number in range(writers):
            self.repeat(self._write, balanced_client(cluster, itertools.count(number)), number, random.Random(seed + number))

    def _write(self, client, number, draw, turn):
        key, value = f"w{number}-{draw.randrange(KEYS)}", None if draw.random() < 0.2 else turn
        begun = time.time()

        def is_acknowledged():
            with ignoring_outages():
                if value is None:
                    client.delete_item(TableName=self.table, Key={"pk": {"S": key}})
                else:
                    client.put_item(TableName=self.table, Item={"pk": {"S": key}, "turn": {"N": str(turn)}})
                return True
            return False

        wait_until(is_acknowledged, f"a change of {key} is acknowledged")
        self.histories[number].append((begun, time.time(), key, value))
        self.responses += 1

    def check(self):
        """The table has all changes of each writer."""
        self.check_restored(tables.scan_all(self.cluster.client(), self.table, ConsistentRead=True), moment=math.inf)

    def check_restored(self, items, moment=None, slack=0.01):
        """That the items are the table as it was at one moment; at `moment` (seconds since 1970), where that is known.
        `slack`: by how much this clock and the servers' may differ."""
        prefixes = tuple(f"w{number}-" for number in range(len(self.histories)))
        for item in items:
            assert item["pk"]["S"].startswith(prefixes) and item.keys() == {"pk", "turn"}, f"nobody wrote {item}"
        held = {item["pk"]["S"]: int(item["turn"]["N"]) for item in items}
        assert len(held) == len(items), "an item came twice"
        for number, history in enumerate(self.histories):
            wanted = {key: value for key, value in held.items() if key.startswith(f"w{number}-")}
            state, fitting = {}, []
            if state == wanted:
                fitting.append(0)
            for length, (_, _, key, value) in enumerate(history, 1):
                if value is None:
                    state.pop(key, None)
                else:
                    state[key] = value
                if state == wanted:
                    fitting.append(length)
            assert fitting, f"writer {number} never had such items: {wanted}"
            if moment is None:
                continue
            over = sum(done < moment - slack for _, done, _, _ in history)
            begun = sum(began <= moment + slack for began, _, _, _ in history)
            assert any(over <= length <= begun for length in fitting), f"writer {number} has {fitting} changes, not {over} to {begun}"
