"""Writers of a table whose stream is followed while things go wrong."""

from harness.writer_threads import WriterThreads

WRITERS = 3
KEYS = 60  # of each writer


class Writers(WriterThreads):
    """Puts, updates and deletions that do not end. Each item is one writer's."""

    def __init__(self, cluster, table, seed):
        self.failed, self.writes = [], 0
        super().__init__(cluster, table, seed, WRITERS)

    def _write(self, client, number, turn, draw):
        key = {"pk": {"S": f"w{number}-{draw.randrange(KEYS)}"}}
        try:
            choice = draw.random()
            if choice < 0.2:
                client.delete_item(TableName=self.table, Key=key)
            elif choice < 0.5:
                client.put_item(TableName=self.table, Item={**key, "turn": {"N": str(turn)}})
            else:
                client.update_item(
                    TableName=self.table,
                    Key=key,
                    UpdateExpression="ADD #count :one",
                    ExpressionAttributeNames={"#count": "count"},
                    ExpressionAttributeValues={":one": {"N": "1"}},
                )
            self.writes += 1
        except Exception as error:  # noqa: BLE001 - whatever it is, a user would have seen it
            self.failed.append(repr(error))
