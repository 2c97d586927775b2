// For bench/behind_balancer.py: workers share one client with default settings, and add 1 to an item each until stdin closes.
// It prints a line once all have begun, and then their tallies as JSON.
import { setTimeout as sleep } from "node:timers/promises";
import { DynamoDBClient, UpdateItemCommand } from "@aws-sdk/client-dynamodb";

const [endpoint, TableName, prefix, workers, pauseSeconds] = process.argv.slice(2);
const client = new DynamoDBClient({ endpoint, region: "us-east-1", credentials: { accessKeyId: "any", secretAccessKey: "any" } });
let stopping = false;
process.stdin.on("end", () => (stopping = true)).resume();

const add = (key, amount) =>
  client.send(
    new UpdateItemCommand({
      TableName,
      Key: { pk: { S: key } },
      UpdateExpression: "ADD n :amount",
      ExpressionAttributeValues: { ":amount": { N: amount } },
    }),
  );

async function count(key) {
  const tally = { key, acknowledged: 0, failed: 0, retries: 0, longest: 0 };
  while (!stopping) {
    const began = performance.now();
    try {
      const response = await add(key, "1");
      tally.retries += response.$metadata.attempts - 1;
      tally.acknowledged++;
    } catch (error) {
      console.error(`JavaScript: ${error}`);
      tally.failed++;
    }
    tally.longest = Math.max(tally.longest, (performance.now() - began) / 1000);
    const pause = pauseSeconds * 1000;
    await sleep(pause - (performance.now() % pause));
  }
  return tally;
}

const keys = Array.from({ length: Number(workers) }, (_, number) => `${prefix}-${number}`);
await Promise.all(keys.map((key) => add(key, "0")));
console.log("counting");
console.log(JSON.stringify(await Promise.all(keys.map(count))));
client.destroy();
