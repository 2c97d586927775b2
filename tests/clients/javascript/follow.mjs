// Follows a stream as programs do that are written against DynamoDB Streams: shards, parents before their children, GetRecords until a
// shard ends. Prints each record as a line of JSON. Run by tests/clients/test_stream_programs.py.
//   follow.mjs STREAM_ARN ENDPOINT...
import { setTimeout as pause } from "node:timers/promises";
import {
  DescribeStreamCommand,
  DynamoDBStreamsClient,
  GetRecordsCommand,
  GetShardIteratorCommand,
} from "@aws-sdk/client-dynamodb-streams";

const [StreamArn, ...endpoints] = process.argv.slice(2);
const credentials = { accessKeyId: "any", secretAccessKey: "any" };
const clients = endpoints.map((endpoint) => new DynamoDBStreamsClient({ endpoint, region: "us-east-1", credentials }));
const shards = new Map(); // by id: { parent, iterator, last, over }

// One that does not answer goes to the end of the line.
async function send(command) {
  for (;;) {
    try {
      return await clients[0].send(command);
    } catch (error) {
      if (error.$metadata?.httpStatusCode < 500 && error.$fault === "client") throw error;
      clients.push(clients.shift());
      await pause(50);
    }
  }
}

async function look() {
  let ExclusiveStartShardId;
  do {
    const { StreamDescription: stream } = await send(new DescribeStreamCommand({ StreamArn, ExclusiveStartShardId }));
    for (const { ShardId, ParentShardId } of stream.Shards) {
      if (!shards.has(ShardId)) shards.set(ShardId, { parent: ParentShardId });
    }
    ExclusiveStartShardId = stream.LastEvaluatedShardId;
  } while (ExclusiveStartShardId);
}

async function read(ShardId, shard) {
  if (!shard.iterator) {
    const from = shard.last
      ? { ShardIteratorType: "AFTER_SEQUENCE_NUMBER", SequenceNumber: shard.last }
      : { ShardIteratorType: "TRIM_HORIZON" };
    shard.iterator = (await send(new GetShardIteratorCommand({ StreamArn, ShardId, ...from }))).ShardIterator;
  }
  const { Records, NextShardIterator } = await send(new GetRecordsCommand({ ShardIterator: shard.iterator }));
  for (const record of Records) {
    shard.last = record.dynamodb.SequenceNumber;
    process.stdout.write(`${JSON.stringify(record)}\n`);
  }
  shard.iterator = NextShardIterator;
  shard.over = !NextShardIterator;
}

for (;;) {
  await look();
  for (const [id, shard] of shards) {
    const parent = shards.get(shard.parent);
    if (!shard.over && (!parent || parent.over)) await read(id, shard);
  }
  await pause(100);
}
