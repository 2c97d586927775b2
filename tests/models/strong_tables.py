"""A seeded random model of strongly consistent global tables (docs/internals/strong_tables.md).

    strong_tables.py --runs 1000            the protocol must pass
    strong_tables.py --bug all              each bug must be found; prints the first seed that finds it
    strong_tables.py --bug NAME --seed N    one run, with its trace

A run creates the journal under load, then loses, repeats and delays messages, cuts links and regions, and restarts and
deposes voters. Either the journal is dissolved meanwhile, or each region is then cut off in turn. In the end all heals.

Left out: the agreement on the definition, splits, indexes, streams, the expiry of request ids, retries in another
region, PreVote and CheckQuorum, and dissolving without a majority.
"""

import argparse
import itertools
import math
import random
import sys
from collections import Counter, defaultdict

from strong_checks import WRITES, Request, Violation, linearizable, require
from strong_journal import FINAL, REGIONS, Write
from strong_region import KEYS, REPEAT_TICKS, Partition, Region

BUGS = {
    "send_before_commit": "a voter's messages leave before its state is committed locally",
    "no_local_read_index": "messages that need no local write leave at once, also from a deposed voter",
    "own_vote_unsaved": "a candidate counts its own vote before that is committed locally",
    "witness_without_data": "a witness stores entries without their items",
    "read_without_quorum": "the leader gives a ReadIndex without a round of heartbeats",
    "read_before_own_commit": "the leader gives a ReadIndex before it has committed in its term",
    "context_per_instance": "each instance of a voter numbers its reads from 1",
    "read_without_index": "a consistent read is local",
    "read_before_apply": "a request does not wait until its ReadIndex is applied",
    "write_without_index": "a write is evaluated without a ReadIndex",
    "index_after_item": "R is taken after the item was read",
    "no_queue": "a region's writes to one key do not queue",
    "no_conflict_check": "the leader accepts every write",
    "check_committed_only": "the conflict check skips uncommitted entries",
    "check_short_log": "the leader accepts a write although it does not know all keys after R",
    "trust_refusal": "the leader's refusal is passed on to the client",
    "answer_before_commit": "a write is answered once the local voter has it",
    "failure_not_logged": "a failed condition is answered without an entry",
    "no_request_ids": "a retry is evaluated again",
    "rows_overtake": "several rows of one item are under way at once",
    "no_version_check": "a row replaces a newer version",
    "no_floor_check": "rows at or below the floor are accepted",
    "applied_before_ack": "the applied index advances before the partitions have acknowledged",
    "floor_from_commit": "the floor follows the commit index",
    "truncate_by_majority": "the journal is truncated to what two voters have applied",
    "verify_before_block": "the table is found empty before its writes are blocked",
    "low_base": "the journal's stamps start below the table's earlier ones",
    "end_before_apply": "the survivor leaves the journal before the earlier entries are applied",
    "rows_after_end": "a table that has left the journal accepts its late rows",
    "leaver_serves": "a region that has applied the final entry still serves reads",
    "remove_voter_early": "a region removes its voter as soon as it has applied the final entry",
}
CLIENT = "client"
FAULT_TICKS = 300
LATE_TICKS = 60
RETRY_TICKS = (8, 40)
PROGRESS_TICKS = 500
REQUESTS_PER_REGION = 3


class World:
    def __init__(self, seed, bug=None, seen=None, trace=False):
        self.random, self.bug, self.trace = random.Random(seed), bug, trace
        self.seen = Counter() if seen is None else seen
        self.now, self.numbers = 0, itertools.count(1)
        self.network, self.cuts = defaultdict(list), set()
        self.fault_rate = self.random.choice((0.02, 0.05, 0.15))
        has_witness = self.random.random() < 0.5
        self.regions = [Region(self, number, has_witness and number == 2) for number in REGIONS]
        self.replicas = [region for region in self.regions if not region.witness]
        earlier_floor = self.random.choice((0, 1000))  # the table may have been global before
        self.regions[0].partitions = {key: Partition(self, "plain", earlier_floor) for key in KEYS}
        self.base, self.survivor = 0, None
        self.slow = self.random.choice((None, *self.replicas))  # its partitions lose most rows, so batches grow
        self.reading = None  # a region whose clients only read, so that a leader there can be idle
        self.history, self.waiting = [], []
        self.abandoned = set()  # regions whose clients were told that the table is gone
        # What really happened. The protocol's decisions read none of it.
        self.leaders, self.journal, self.final = {}, [], False
        self.executions, self.refused, self.accepted = {}, {}, set()
        self.items = {key: [None] for key in KEYS}

    def note(self, *what):
        if self.trace:
            print(self.now, *what)

    def chance(self, probability):
        return self.random.random() < probability

    # The checks that are made as things happen.

    def elected(self, term, voter):
        require(self.leaders.setdefault(term, voter) is voter, "a term has two leaders")
        self.seen["a witness leads" if voter.region.witness else "a replica leads"] += 1

    def committed(self, index, entry):
        if index <= len(self.journal):
            require(self.journal[index - 1] == entry, "two entries are committed at one index")
            return
        self.note("committed", index, entry)
        self.journal.append(entry)
        write = entry.body
        self.final |= write == FINAL
        if isinstance(write, Write) and not self.final:
            require(write.attempt not in self.refused, "a refused write takes effect")
            self.accepted.add(write.attempt)
            self.executed(write.request_id, write.key, write.outcome, write.record)

    def executed(self, request_id, key, old, new):
        require(request_id not in self.executions, "a request takes effect twice")
        require(old == self.items[key][-1], "a write has missed the one before it")
        self.executions[request_id] = old
        self.items[key].append(new)

    def conflict(self, attempt, index):
        require(attempt.number not in self.accepted, "a refused write takes effect")
        require(index > attempt.committed_before, "a write conflicts with one that was committed before it began")
        self.refused[attempt.number] = attempt.request
        self.seen["conflicts"] += 1
        self.answer(attempt.request, "conflict")

    # The network.

    def send(self, sender, to, message):
        draw = self.random.random() / self.fault_rate if self.fault_rate else math.inf
        if draw < 1:
            return
        if draw >= 2:
            self.network[self.now + 1].append((sender, to, message))
        if draw < 3:  # late, or a second copy
            self.network[self.now + self.random.randint(2, self.random.choice((6, LATE_TICKS)))].append((sender, to, message))

    def deliver(self, sender, to, message):
        if (sender, to) in self.cuts:
            return
        if self.trace:
            self.note(sender, "->", to, *message)
        if to == CLIENT:
            self.on_answer(*message)
            return
        region = self.regions[to]
        if message[0] == "region_write":
            _, host, index, write = message
            if region is self.slow and self.chance(0.6):
                return
            region.partitions[write.key].region_write(self.base + index, write, own=write.origin == to)
            if not self.chance(self.fault_rate):
                host.unacknowledged.discard(index)
        elif message[0] == "request" and region.serve_locally(message[1]):
            pass
        elif host := region.deposed if sender in region.misled else region.host:
            host.receive(sender, *message)

    def tick(self):
        self.now += 1
        messages = self.network.pop(self.now, [])
        self.random.shuffle(messages)
        for message in messages:
            self.deliver(*message)
        for request in self.waiting:
            if self.now >= request.retry_at:
                request.retry_at = self.now + self.random.randint(*RETRY_TICKS)
                self.send(CLIENT, request.region, ("request", request))
        for region in self.regions:
            for host in (region.host, region.deposed):
                if host:
                    host.tick()
                    host.voter.finish_ready(not self.chance(2 * self.fault_rate))
            if self.chance(0.1):
                region.sweep()
        if self.survivor is not None:
            self.dissolve()

    def wait(self, condition, failure):
        deadline = self.now + PROGRESS_TICKS
        while not condition():
            require(self.now < deadline, failure)
            self.tick()

    # The clients. Like an SDK, they repeat a request in its region after a timeout or a conflict.

    def call(self, region, kind, key):
        request = Request(next(self.numbers), region.number, kind, key, begin=next(self.numbers))
        self.history.append(request)
        self.waiting.append(request)
        return request

    def answer(self, request, status, outcome=None):
        if request.kind == "peek":
            require(outcome in self.items[request.key], "an eventual read shows what was never committed")
        self.send(request.region, CLIENT, (request, status, outcome))

    def on_answer(self, request, status, outcome):
        if request not in self.waiting:
            return
        if status == "conflict":
            request.retry_at = self.now + self.random.randint(1, REPEAT_TICKS)
            return
        self.waiting.remove(request)
        if status == "done":
            request.end, request.outcome = next(self.numbers), outcome
            self.seen["answers"] += 1
        else:
            self.abandoned.add(request.region)

    def load(self, kinds=(*WRITES, "read", "read", "read", "peek")):
        region = self.random.choice(self.replicas)
        mine = [request for request in self.waiting if request.region == region.number]
        if region.partitions and region.number not in self.abandoned and len(mine) < REQUESTS_PER_REGION and self.chance(0.7):
            # Writes that are stuck in a region that is cut off must leave room for its reads.
            only_reads = region is self.reading or sum(request.kind in WRITES for request in mine) >= 2
            kind = "read" if only_reads else self.random.choice(kinds)
            self.call(region, kind, self.random.choice(KEYS))
        self.tick()

    # Creating and dissolving.

    def create(self):
        """Tries to make region 0's table strong, one partition at a time, while clients use it."""
        partitions = self.regions[0].partitions.values()
        empty = True
        for step in ("verify", "block") if self.bug == "verify_before_block" else ("block", "verify"):
            for partition in partitions:
                self.load(("put", "delete", "delete", "delete", "read"))
                if step == "block":
                    partition.mode = "blocked"
                else:
                    empty &= partition.item is None
        for partition in partitions:
            partition.mode = "strong" if empty else "plain"
        if not empty:
            self.seen["creations refused"] += 1
            return False
        if self.bug != "low_base":
            self.base = max(max(partition.floor, partition.stamp) for partition in partitions)
        for region in self.replicas[1:]:
            region.partitions = {key: Partition(self, "strong") for key in KEYS}
        for region in self.regions:
            region.fail_over(misled=())
        return True

    def dissolve(self):
        survivor = self.regions[self.survivor]
        if not survivor.ended and self.now % REPEAT_TICKS == 0:
            survivor.host.ask_leader("propose", FINAL)
        for region in self.regions:
            offered = (self.now + REPEAT_TICKS * region.number) % LATE_TICKS == 0
            if self.bug == "remove_voter_early" and region.ended:
                region.remove_voter()
            # The survivor's new definition reaches a region, which until then has to vote and to offer its log.
            elif survivor.ended and (self.survivor, region.number) not in self.cuts and offered:
                region.remove_voter()
                if region is not survivor:
                    for partition in region.partitions.values():
                        partition.mode = "gone"

    # Faults.

    def cut_off(self, number):
        self.cuts = {pair for pair in itertools.permutations(REGIONS, 2) if number in pair}

    def disturb(self):
        a, b, c = self.random.sample(REGIONS, 3)
        fault = self.random.choice(("heal", "heal", "cut off", "cut links", "restart", "restart", "depose", "depose between"))
        if fault == "depose between" and self.reading:
            b = self.reading.number
            a, c = self.random.sample([number for number in REGIONS if number != b], 2)
        self.note(fault, a, b, c)
        if fault == "heal":
            self.cuts = set()
        elif fault == "cut off":
            self.cut_off(a)
        elif fault == "cut links":
            self.cuts = {pair for pair in itertools.permutations(REGIONS, 2) if self.chance(0.3)}
        elif not self.regions[a].host:
            pass
        elif fault == "restart":
            self.regions[a].fail_over(misled=())
        elif fault == "depose":
            self.regions[a].fail_over(misled=self.random.sample((a, b, c, CLIENT), 2))
        else:  # each of the other regions reaches only its own instance of this one, so both see a majority
            self.regions[a].fail_over(misled=(b,))
            self.cuts = {(b, c), (c, b)}

    def heal(self):
        self.cuts, self.fault_rate, self.slow = set(), 0, None
        for region in self.regions:
            region.deposed, region.misled = None, ()

    # A run.

    def run(self):
        while not self.create():
            for _ in range(4):
                self.load(("delete",))
        if self.chance(0.3):
            self.reading = self.random.choice(self.replicas)
        dissolve_at = self.random.randrange(FAULT_TICKS) if self.chance(0.4) else None
        for step in range(FAULT_TICKS):
            if step == dissolve_at:
                self.survivor = self.random.choice(self.replicas).number
            if self.chance(0.04):
                self.disturb()
            self.load()
        self.heal()
        if self.survivor is None:
            self.cut_each_region()
            self.check_queue()
            self.check_convergence(self.replicas)
        else:
            self.wait(lambda: self.regions[self.survivor].ended, "the survivor never learns of the final entry")
            self.wait(lambda: not any(region.host for region in self.regions), "a voter stays")
            self.check_convergence([self.regions[self.survivor]])
            self.seen["dissolved"] += 1
        self.check_history()

    def complete(self, requests, failure):
        self.wait(lambda: all(request.end < math.inf for request in requests), failure)

    def cut_each_region(self):
        for number in self.random.sample(REGIONS, 3):
            self.note("cut off", number)
            self.cut_off(number)
            others = [region for region in self.replicas if region.number != number]
            requests = [self.call(region, kind, self.random.choice(KEYS)) for region in others for kind in ("append", "read")]
            self.complete(requests, "two regions do not go on without the third")
        self.heal()
        self.complete(list(self.waiting), "a region does not catch up")

    def check_queue(self):
        requests = [self.call(self.regions[0], "append", KEYS[0]) for _ in range(2)]
        self.complete(requests, "a write is not answered")
        require(not any(request in self.refused.values() for request in requests), "the writes of one region conflict")

    def check_convergence(self, replicas):
        def settled():
            partitions = [(key, partition) for region in replicas for key, partition in region.partitions.items()]
            return not self.waiting and all(partition.item == self.items[key][-1] for key, partition in partitions)

        def collected():
            tombstones = any(one.stamp and not one.item for region in replicas for one in region.partitions.values())
            return not tombstones and all(len(region.stored.log) == 1 for region in self.regions if region.host)

        late = max(self.network, default=0)
        self.wait(lambda: self.now > late and settled(), "the regions do not converge")
        self.wait(collected, "tombstones or journal entries stay")

    def check_history(self):
        for request in self.history:
            if request.end < math.inf and request.id in self.executions:
                require(request.outcome == self.executions[request.id], "a write's answer differs from its effect")
        for key in KEYS:
            requests = [request for request in self.history if request.key == key and request.kind != "peek"]
            known = [request for request in requests if request.end < math.inf or request.kind in WRITES]
            require(linearizable(known), "the history is not linearizable")


def first_failure(seeds, bug=None, seen=None, trace=False):
    """The first seed that breaks a promise, and the promise; or None."""
    for seed in seeds:
        try:
            World(seed, bug, seen, trace).run()
        except Violation as violation:
            return seed, str(violation)
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    listing = "\n".join(f"{name}: {text}" for name, text in BUGS.items())
    parser.add_argument("--bug", nargs="+", choices=[*BUGS, "all"], metavar="NAME", help=listing)
    parser.add_argument("--runs", type=int, default=1000, help="the number of seeds, at most")
    parser.add_argument("--seed", type=int, help="only this seed, with its trace")
    options = parser.parse_args()
    trace = options.seed is not None
    seeds = [options.seed] if trace else range(options.runs)
    if not options.bug:
        seen = Counter()
        failure = first_failure(seeds, None, seen, trace)
        print(failure or f"{len(seeds)} runs passed: {dict(seen)}")
        return bool(failure)
    missed = False
    for bug in BUGS if "all" in options.bug else options.bug:
        failure = first_failure(seeds, bug, None, trace)
        print(f"{bug:24}{failure or 'NOT FOUND'}", flush=True)
        missed |= not failure
    return missed


if __name__ == "__main__":
    sys.exit(main())
