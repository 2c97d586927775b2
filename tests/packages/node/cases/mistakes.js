// Mistakes that the run has to explain. The second test fails.
const { DynamoDB } = require("@aws-sdk/client-dynamodb");
const { testServer } = require("stator");

const client = new DynamoDB();

beforeAll(() => client.putItem({ TableName: "Music", Item: { Artist: { S: "Can" }, SongTitle: { S: "lost" } } }));

test.each(["passes", "fails"])("%s", async (outcome) => {
  await testServer().addFault("throttle", { table: "music" });
  await client.scan({ TableName: outcome }).catch(() => {});
  expect(outcome).toBe("passes");
});
