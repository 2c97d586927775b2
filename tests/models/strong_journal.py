"""The journal of a strong table: one of three Raft voters, whose durable state is in a partition of its region."""

from collections import namedtuple

from strong_checks import require

REGIONS = (0, 1, 2)
HEARTBEAT_TICKS = 3
ELECTION_TICKS = (10, 20)

# `read_at` is R, the journal index at which the write was evaluated. `origin` is its client's region.
Write = namedtuple("Write", "key record read_at request_id outcome attempt origin")
Entry = namedtuple("Entry", "term body")  # the body is a Write, FINAL, or None at the start of a term
FINAL = "final"

# log[0] stands for the entry at index `start`, the last that was truncated.
Stored = namedtuple("Stored", "term vote start log applied", defaults=(0, None, 0, (Entry(0, None),), 0))


class Voter:
    """One instance of a region's voter. It does not know whether it still leads its local partition."""

    def __init__(self, world, region):
        self.world, self.region, self.bug = world, region, world.bug
        self.me, self.peers = region.number, [number for number in REGIONS if number != region.number]
        self.term, self.vote, self.start, self.log, self.applied = self.saved = region.stored
        self.commit = self.applied
        self.role, self.leader, self.outbox = "follower", None, []
        self.reset_timer()

    @property
    def last(self):
        return self.start + len(self.log) - 1

    def entry(self, index):
        return self.log[index - self.start]

    def after(self, index):
        return self.log[max(index - self.start, 0) + 1 :]

    def send(self, to, *message):
        self.outbox.append((to, message))

    def reset_timer(self):
        self.election_at = self.world.now + self.world.random.randint(*ELECTION_TICKS)

    def finish_ready(self, partition_answers):
        """Commits the state in the local partition, or asks it for a ReadIndex, and only then lets messages leave."""
        state = Stored(self.term, self.vote, self.start, self.log, self.applied)
        if partition_answers and self.region.host.voter is self:
            self.region.stored = self.saved = state
        else:
            saved = self.saved
            unchanged = (self.term, self.vote, self.log[-1]) == (saved.term, saved.vote, saved.log[-1])
            if self.bug != ("no_local_read_index" if unchanged else "send_before_commit"):
                return
        for to, message in self.outbox:
            self.world.send(self.me, to, message)
        self.outbox = []

    def tick(self):
        if self.role == "leader":
            if self.news or self.world.now % HEARTBEAT_TICKS == 0:
                self.broadcast()
        elif self.world.now >= self.election_at:
            self.role, self.leader, self.term, self.vote = "candidate", None, self.term + 1, self.me
            self.reset_timer()
            for peer in self.peers:
                self.send(peer, "campaign", self.term, (self.log[-1].term, self.last))

    def in_term(self, term):
        if term > self.term:
            self.role, self.leader, self.term, self.vote = "follower", None, term, None
        return term == self.term

    # Elections. With three voters, one peer makes a majority.

    def on_campaign(self, sender, term, position):
        if self.in_term(term) and self.vote in (None, sender) and position >= (self.log[-1].term, self.last):
            self.vote = sender
            self.reset_timer()
            self.send(sender, "vote", term)

    def on_vote(self, sender, term):
        # A deposed instance may campaign in the same term as its successor, and get the votes that were meant for that.
        own_vote_counts = self.saved.term == term or self.bug == "own_vote_unsaved"
        if self.in_term(term) and self.role == "candidate" and own_vote_counts:
            self.role, self.leader = "leader", self.me
            self.next = dict.fromkeys(self.peers, self.last + 1)
            self.peer_applied = dict.fromkeys(self.peers, 0)
            self.round, self.reads = 0, []
            self.append(None)
            self.term_start = self.last
            self.world.elected(term, self)

    # Replication and truncation.

    def append(self, body):
        self.log += (Entry(self.term, body),)
        self.news = True

    def truncate(self, index):
        index = min(index, self.applied)
        if index > self.start:
            self.start, self.log = index, self.log[index - self.start :]

    def broadcast(self):
        self.round, self.news = self.round + 1, False
        applied = sorted([self.applied, *self.peer_applied.values()])
        self.truncate(applied[1 if self.bug == "truncate_by_majority" else 0])
        for peer in self.peers:
            previous = max(self.next[peer] - 1, self.start)
            position = (previous, self.entry(previous).term)
            self.send(peer, "append", self.term, self.round, position, self.after(previous), self.commit, self.start)

    def on_append(self, sender, term, round_number, position, entries, commit, start):
        if not self.in_term(term):
            self.send(sender, "appended", self.term, 0, False, 0, 0)
            return
        self.role, self.leader = "follower", sender
        self.reset_timer()
        index, previous_term = position
        if index > self.last or (index >= self.start and self.entry(index).term != previous_term):
            self.send(sender, "appended", term, round_number, False, self.commit, self.applied)
            return
        for entry in entries:
            index += 1
            if index > self.last or (index > self.start and self.entry(index).term != entry.term):
                require(index > self.commit, "a committed entry is overwritten")
                if self.bug == "witness_without_data" and self.region.witness and isinstance(entry.body, Write):
                    entry = Entry(entry.term, entry.body._replace(record=None))
                self.log = (*self.log[: index - self.start], entry)
        self.commit = max(self.commit, min(commit, index))
        self.truncate(start)
        self.send(sender, "appended", term, round_number, True, index, self.applied)

    def on_appended(self, sender, term, round_number, matched, index, applied):
        if not self.in_term(term) or self.role != "leader" or round_number == 0:
            return
        self.next[sender] = index + 1
        self.peer_applied[sender] = max(self.peer_applied[sender], applied)
        # The leader's own copy counts, because it was committed locally before it was sent.
        if matched and index > self.commit and self.entry(index).term == self.term:
            for committed in range(self.commit + 1, index + 1):
                self.world.committed(committed, self.entry(committed))
            self.commit, self.news = index, True
        while self.reads and self.reads[0][0] <= round_number:
            _, asker, context, read_index = self.reads.pop(0)
            self.send(asker, "read_index", context, read_index)

    # What regions ask of the leader. They repeat what gets no answer.

    def on_ask_index(self, sender, context):
        if self.role != "leader" or (self.entry(self.commit).term != self.term and self.bug != "read_before_own_commit"):
            return
        if self.bug == "read_without_quorum":
            self.send(sender, "read_index", context, self.commit)
        else:
            self.reads.append((self.round + 1, sender, context, self.commit))
            self.news = True

    def on_propose(self, sender, body):
        if self.role != "leader":
            return
        if body != FINAL and self.conflicts(body):
            self.send(sender, "refused", body.attempt)
        else:
            self.append(body)

    def conflicts(self, write):
        known_after = max(self.start, self.term_start)  # a leader remembers only the keys of its own term
        if write.read_at < known_after and self.bug != "check_short_log":
            return True
        later = self.after(max(write.read_at, known_after))
        if self.bug == "check_committed_only":
            later = later[: max(len(later) - (self.last - self.commit), 0)]
        found = any(isinstance(entry.body, Write) and entry.body.key == write.key for entry in later)
        return found and self.bug != "no_conflict_check"
