"""The items and the stream of one table, in memory, with every liberty that the reference of DynamoDB Streams allows."""

import collections
import dataclasses
import threading

from harness.service_proxy import Refusal, ServiceProxy

FIRST_NUMBER = 10**22


@dataclasses.dataclass
class Shard:
    parent: int | None
    pages: list = dataclasses.field(default_factory=list)  # each has one record, or none
    closed: bool = False


def item_of(key, version):
    return {"pk": {"S": str(key)}, "v": {"N": str(version)}}


class MockStream(ServiceProxy):
    """`server` only describes the table. Keys are numbers. `history` has each key's items in order, with None for an absent one."""

    def __init__(self, server, partitions, rounding_s=1):
        super().__init__(server)
        self.lock = threading.RLock()
        self.history = collections.defaultdict(lambda: [None])
        self.scan_may_end = True
        self._shards, self._open = [Shard(None) for _ in range(partitions)], list(range(partitions))
        self._rounding_s = rounding_s
        operations = {
            "Scan": self._scan,
            "BatchGetItem": self._get,
            "DescribeStream": self._describe,
            "GetShardIterator": self._iterator,
            "GetRecords": self._records,
        }
        self.handlers = {name: self._locked(operation) for name, operation in operations.items()}

    def items(self):
        with self.lock:
            return {str(key): versions[-1] for key, versions in self.history.items() if versions[-1]}

    def write(self, key, deletes=False, age_s=0):
        with self.lock:
            item = None if deletes else item_of(key, len(self.history[key]))
            self.history[key].append(item)
            pages = self._shards[self._open[key % len(self._open)]].pages
            change = {"Keys": {"pk": {"S": str(key)}}, "SequenceNumber": str(FIRST_NUMBER + len(pages))}
            change["ApproximateCreationDateTime"] = (self.now() - age_s) // self._rounding_s * self._rounding_s
            pages.append([{"eventName": "MODIFY" if item else "REMOVE", "dynamodb": change | ({"NewImage": item} if item else {})}])

    def add_empty_pages(self, partition, count):
        with self.lock:
            self._shards[self._open[partition]].pages += [[]] * count

    def roll_over(self, partition):
        with self.lock:
            self._shards[self._open[partition]].closed = True
            self._shards.append(Shard(self._open[partition]))
            self._open[partition] = len(self._shards) - 1

    def _locked(self, operation):
        def handle(request, _):
            with self.lock:
                return operation(request)

        return handle

    def _scan(self, request):
        after = request.get("ExclusiveStartKey", {"pk": {"S": "-"}})
        own = [item for key, item in sorted(self.items().items()) if int(key) % request["TotalSegments"] == request["Segment"]]
        page = [item for item in own if item["pk"]["S"] > after["pk"]["S"]][:2]
        if not page and self.scan_may_end:
            return {"Items": []}
        return {"Items": page, "LastEvaluatedKey": {"pk": page[-1]["pk"]} if page else after, "ConsumedCapacity": {"CapacityUnits": 10}}

    def _get(self, request):
        ((table, wanted),) = request["RequestItems"].items()
        assert wanted["ConsistentRead"]
        return {"Responses": {table: [item for key in wanted["Keys"] if (item := self.history[int(key["pk"]["S"])][-1])]}}

    def _describe(self, request):
        first = int(request.get("ExclusiveStartShardId", -1)) + 1
        shards = [
            {"ShardId": str(number)} | ({} if shard.parent is None else {"ParentShardId": str(shard.parent)})
            for number, shard in enumerate(self._shards[first : first + 100], first)
        ]
        more = {"LastEvaluatedShardId": shards[-1]["ShardId"]} if len(shards) == 100 else {}
        return {"StreamDescription": {"StreamStatus": "ENABLED", "Shards": shards} | more}

    def _iterator(self, request):
        places = {
            "TRIM_HORIZON": 0,
            "LATEST": len(self._shards[int(request["ShardId"])].pages),
            "AFTER_SEQUENCE_NUMBER": int(request.get("SequenceNumber", 0)) - FIRST_NUMBER + 1,
        }
        return {"ShardIterator": f"{self._epoch} {request['ShardId']} {places[request['ShardIteratorType']]}"}

    def _records(self, request):
        epoch, number, place = map(int, request["ShardIterator"].split())
        if epoch != self._epoch:
            raise Refusal("ExpiredIteratorException")
        shard = self._shards[number]
        pages = shard.pages[place : place + 1]
        place += len(pages)
        ended = shard.closed and place == len(shard.pages)
        return {"Records": pages[0] if pages else []} | ({} if ended else {"NextShardIterator": f"{epoch} {number} {place}"})
