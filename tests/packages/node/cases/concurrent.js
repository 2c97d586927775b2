// There are more concurrent tests than the runners start at once, so some begin while others are running.
const { DynamoDB } = require("@aws-sdk/client-dynamodb");

const client = new DynamoDB();

test.concurrent.each([1, 2, 3, 4, 5, 6, 7])("concurrent tests do not reset each other (%i)", async (number) => {
  const Item = { Artist: { S: "Can" }, SongTitle: { S: `song ${number}` } };
  await client.putItem({ TableName: "Music", Item });
  for (let i = 0; i < 3 * number; i++) expect((await client.scan({ TableName: "Music" })).Items).toContainEqual(Item);
});
