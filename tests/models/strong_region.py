"""A region of a strong table: its partitions, and the host that evaluates requests and applies the journal."""

from dataclasses import dataclass

from strong_checks import WRITES, Request, require
from strong_journal import FINAL, Stored, Voter, Write

KEYS = (0, 1)
REPEAT_TICKS = 8
ATTEMPT_TICKS = 100


class Partition:
    """Holds one key. A local Raft group keeps it, so each method is atomic and durable."""

    def __init__(self, world, mode, floor=0):
        self.world, self.bug = world, world.bug
        self.mode = mode  # "plain", "blocked", "strong" or "gone"
        self.item, self.stamp, self.floor = None, 0, floor  # a stamp without an item is a tombstone
        self.outcomes = {}  # by request id
        self.newest = 0  # the highest stamp that the journal has written here; only for the checks

    def write_plainly(self, request):
        self.outcomes[request.id] = self.item
        self.world.executed(request.id, request.key, self.item, request.result(self.item))
        self.item = request.result(self.item)
        self.stamp = max(self.stamp, self.floor) + 1 if self.item else 0

    def region_write(self, stamp, write, own):
        if self.mode == "plain" and self.bug != "rows_after_end":
            return
        if stamp <= self.floor and self.bug != "no_floor_check":
            return
        if stamp > self.stamp or self.bug == "no_version_check":
            require(stamp >= self.newest, "an item goes back to an older version")
            require(self.mode != "plain" or self.item == write.record, "the journal changes a table that has left it")
            self.item, self.stamp, self.newest = write.record, stamp, stamp
            if own:
                self.outcomes[write.request_id] = write.outcome

    def raise_floor(self, floor):
        self.floor = max(self.floor, floor)
        if self.item is None and self.stamp <= self.floor:
            self.stamp = 0


class Region:
    def __init__(self, world, number, witness):
        self.world, self.number, self.witness = world, number, witness
        self.partitions = {}
        self.stored = Stored()  # the hidden partition
        self.ended = False  # the final entry is applied
        self.host = None  # on the hidden partition's leader
        self.deposed, self.misled = None, ()  # an earlier host that still runs, and the senders that still reach it

    def fail_over(self, misled):
        self.deposed, self.misled = self.host if misled else None, misled
        self.host = Host(self.world, self)

    def remove_voter(self):
        self.host, self.deposed, self.misled = None, None, ()

    def sweep(self):
        for partition in self.partitions.values():
            if partition.mode == "plain" and partition.item is None:
                partition.stamp = 0  # a plain table keeps no tombstones
            elif partition.mode == "strong" and self.host:
                index = self.host.voter.commit if self.world.bug == "floor_from_commit" else self.stored.applied
                partition.raise_floor(self.world.base + index)

    def end(self):
        """Leaves the journal at its final entry. The survivor's table becomes a plain one; the other tables go."""
        self.ended = True
        for partition in self.partitions.values():
            if self.number == self.world.survivor:
                partition.mode = "plain"
            elif self.world.bug != "leaver_serves":
                partition.mode = "gone"

    def serve_locally(self, request):
        """Answers what needs no journal, and says whether it has."""
        partition = self.partitions[request.key]
        if partition.mode == "gone":
            self.world.answer(request, "gone")
        elif request.id in partition.outcomes and self.world.bug != "no_request_ids":
            self.world.answer(request, "done", partition.outcomes[request.id])
        elif request.kind == "peek" or (request.kind == "read" and partition.mode != "strong"):
            self.world.answer(request, "done", partition.item)
        elif partition.mode == "plain":
            partition.write_plainly(request)
            self.world.answer(request, "done", partition.outcomes[request.id])
        else:
            return False
        return True


@dataclass(eq=False)
class Attempt:
    request: Request
    number: int
    context: int  # names its ReadIndex
    deadline: int
    committed_before: int  # the journal's length when it arrived; only for the checks
    repeat_at: int = 0
    asked: int | None = None  # the leader that got its last message
    read_index: int | None = None
    write: Write | None = None
    proposed: bool = False


class Host:
    """What runs beside a voter, and is lost with it: the attempts under way, and the applier."""

    def __init__(self, world, region):
        self.world, self.region, self.bug = world, region, world.bug
        self.voter = Voter(world, region)
        self.attempts, self.arrived = [], 0
        self.batch, self.unacknowledged, self.resend_at = {}, set(), 0
        self.changed = dict.fromkeys(KEYS, 0)  # the last applied index that has each key

    def receive(self, sender, kind, *arguments):
        handler = getattr(self, "on_" + kind, None) or getattr(self.voter, "on_" + kind)
        handler(sender, *arguments)

    def tick(self):
        self.apply()
        queued = set()
        for attempt in list(self.attempts):
            request = attempt.request
            if request.kind in WRITES and self.bug != "no_queue":
                if request.key in queued:
                    continue
                queued.add(request.key)
            if self.world.now > attempt.deadline or self.advance(attempt):
                self.attempts.remove(attempt)
        self.voter.tick()

    def ask_leader(self, *message):
        if self.voter.leader is not None:
            self.voter.send(self.voter.leader, *message)

    # Requests.

    def on_request(self, sender, request):
        world = self.world
        self.arrived += 1
        number = next(world.numbers)
        context = self.arrived if self.bug == "context_per_instance" else number
        attempt = Attempt(request, number, context, world.now + ATTEMPT_TICKS, len(world.journal))
        if self.bug == ("write_without_index" if request.kind in WRITES else "read_without_index"):
            attempt.read_index = 0
        self.attempts.append(attempt)

    def on_read_index(self, sender, context, index):
        for attempt in self.attempts:
            if attempt.context == context and attempt.read_index is None:
                require(index >= attempt.committed_before, "a ReadIndex misses a committed entry")
                attempt.read_index = index

    def on_refused(self, sender, number):
        """A refusal proves nothing: another copy of the proposal may be accepted, before it or by the next leader."""
        for attempt in self.attempts:
            if attempt.number == number and self.bug == "trust_refusal":
                self.world.conflict(attempt, len(self.world.journal) + 1)
                attempt.deadline = 0

    def repeat(self, attempt, *message):
        if self.world.now >= attempt.repeat_at or attempt.asked != self.voter.leader:
            attempt.repeat_at, attempt.asked = self.world.now + REPEAT_TICKS, self.voter.leader
            self.ask_leader(*message)

    def advance(self, attempt):
        """Takes an attempt's next step, and says whether it was the last."""
        request = attempt.request
        if self.region.serve_locally(request):
            return True
        if attempt.read_index is None:
            self.repeat(attempt, "ask_index", attempt.context)
            return False
        if attempt.write:
            return self.propose(attempt)
        if self.voter.applied < attempt.read_index and self.bug != "read_before_apply":
            return False
        old = self.region.partitions[request.key].item
        failed = request.kind == "insert" and old is not None
        if request.kind == "read" or (failed and self.bug == "failure_not_logged"):
            self.world.answer(request, "done", old)
            return True
        # The item may be newer than R. Then the journal has its key after R, and the leader refuses.
        record = request.result(old)
        attempt.write = Write(request.key, record, self.voter.applied, request.id, old, attempt.number, self.region.number)
        attempt.repeat_at = 0
        return False

    def propose(self, attempt):
        if self.bug == "index_after_item" and not attempt.proposed:
            attempt.write = attempt.write._replace(read_at=self.voter.applied)
        write, attempt.proposed = attempt.write, True
        changed = self.changed[write.key]
        # Only the key's first entry after R can be this write. It is applied, and the request id is still unknown.
        if changed > write.read_at:
            self.world.conflict(attempt, changed)
            return True
        if self.bug == "answer_before_commit" and any(entry.body == write for entry in self.voter.log):
            self.world.answer(attempt.request, "done", write.outcome)
            return True
        # The key is unchanged up to the applied index, so R may move there. The leader's log may no longer reach the old R.
        attempt.write = write._replace(read_at=self.voter.applied)
        self.repeat(attempt, "propose", attempt.write)
        return False

    # Applying.

    def apply(self):
        voter, region = self.voter, self.region
        if self.batch and (not self.unacknowledged or self.bug == "applied_before_ack"):
            self.changed.update({body.key: index for index, body in self.batch.items() if isinstance(body, Write)})
            voter.applied, self.batch = max(self.batch), {}
        if not self.batch:
            self.begin_batch()
        if self.world.now >= self.resend_at:
            self.resend_at = self.world.now + REPEAT_TICKS
            for index in sorted(self.unacknowledged):
                self.world.send(region.number, region.number, ("region_write", self, index, self.batch[index]))

    def begin_batch(self):
        voter, region = self.voter, self.region
        for index in range(voter.applied + 1, voter.commit + 1):
            body = voter.entry(index).body
            if region.ended:
                body = None
            if body == FINAL and not region.ended:
                if self.batch and self.bug != "end_before_apply":
                    break
                region.end()
            # An item occurs once in a batch, so no row is overtaken before it has left its request id.
            keys = {other.key for other in self.batch.values() if isinstance(other, Write)}
            if isinstance(body, Write) and body.key in keys and self.bug != "rows_overtake":
                break
            self.batch[index] = body
        self.unacknowledged = {index for index, body in self.batch.items() if isinstance(body, Write) and not region.witness}
        self.resend_at = 0
