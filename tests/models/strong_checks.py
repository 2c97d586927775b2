"""What the model of strong tables promises its clients: the meaning of each request, and linearizability."""

import math
from dataclasses import dataclass

WRITES = ("put", "append", "insert", "delete")


class Violation(Exception):
    pass


def require(condition, text):
    if not condition:
        raise Violation(text)


@dataclass(eq=False)
class Request:
    """One call of an SDK, with all its attempts. Every kind returns the item as it was before; None is no item."""

    id: int
    region: int
    kind: str  # one of WRITES, "read" (consistent) or "peek" (eventual)
    key: int
    begin: float = 0
    end: float = math.inf  # stays infinite if no answer arrives
    outcome: tuple | None = None
    retry_at: int = 0

    def result(self, old):
        """The item after this request. An insert is a put on the condition that there is no item."""
        if self.kind == "append":
            return (*(old or ()), self.id)
        if self.kind == "put" or (self.kind == "insert" and old is None):
            return (self.id,)
        return None if self.kind == "delete" else old


def linearizable(requests):
    """Searches for an order of one key's requests that explains all answers. It knows nothing of the journal.

    A request without an answer may take effect at any time after its begin, or never.
    """
    start = (tuple(sorted(requests, key=lambda request: request.begin)), None)
    stack, seen = [start], {start}
    while stack:
        left, item = stack.pop()
        first_end = min((request.end for request in left), default=math.inf)
        if first_end == math.inf:
            return True
        for i, request in enumerate(left):
            if request.begin > first_end:
                break
            if request.end == math.inf or request.outcome == item:
                state = (left[:i] + left[i + 1 :], request.result(item))
                if state not in seen:
                    seen.add(state)
                    stack.append(state)
    return False
