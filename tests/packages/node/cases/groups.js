// vitest runs ordinary suites one after the other, and concurrent suites together.
const { DynamoDB } = require("@aws-sdk/client-dynamodb");

const client = new DynamoDB();
const put = (title) => client.putItem({ TableName: "Music", Item: { Artist: { S: "Can" }, SongTitle: { S: title } } });
const count = async () => (await client.scan({ TableName: "Music" })).Count;

describe.each(["first", "second"])("the %s ordinary suite", (title) => {
  test.concurrent("has its own reset", async () => {
    await put(title);
    expect(await count()).toBe(6);
  });
});

const written = Promise.withResolvers();

describe.concurrent("a concurrent suite", () => {
  test("writes", () => put("shared").finally(written.resolve));
});

describe.concurrent("its neighbour", () => {
  beforeAll(() => written.promise);
  test("shares the reset", async () => expect(await count()).toBe(6));
});
