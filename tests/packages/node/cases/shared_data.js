// With `reset: "file"`, the tests of a file share their data, but the files of a worker do not.
const { DynamoDB } = require("@aws-sdk/client-dynamodb");

const client = new DynamoDB();

beforeAll(() => client.deleteTable({ TableName: "Music" }));

test.each([1, 2])("the work of beforeAll stays (%i)", async () => {
  expect((await client.listTables()).TableNames).toEqual([]);
});
