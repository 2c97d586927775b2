// test_npm.py runs several copies of this file at once, under each runner. All of them use the same tables.
const { appendFileSync } = require("node:fs");
const { DynamoDB } = require("@aws-sdk/client-dynamodb");
const { testServer } = require("stator");

const client = new DynamoDB({ maxAttempts: 1 });
const count = async () => (await client.scan({ TableName: "Music" })).Count;
const add = (title) => client.putItem({ TableName: "Music", Item: { Artist: { S: "Can" }, SongTitle: { S: title } } });

appendFileSync("workers.txt", `${process.env.JEST_WORKER_ID ?? process.env.VITEST_POOL_ID} ${testServer().endpoint}\n`);

describe("each test", () => {
  beforeEach(() => add("from a hook"));

  test.each([1, 2, 3, 4])("begins with the seed and without faults (%i)", async (number) => {
    await add(`song ${number}`);
    expect(await count()).toBe(7);
    await testServer().addFault("throttle");
    await expect(count()).rejects.toMatchObject({ name: "ProvisionedThroughputExceededException" });
  });
});

describe("a killed server", () => {
  test("can be left behind, with fake timers", async () => {
    (globalThis.vi ?? jest).useFakeTimers();
    await testServer().kill();
    expect(testServer().running).toBe(false);
  });

  test("is back for the next test", async () => {
    (globalThis.vi ?? jest).useRealTimers();
    expect(await count()).toBe(5);
  });
});
