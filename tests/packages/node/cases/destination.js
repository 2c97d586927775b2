// Records where a client would send a request, and with which key. It sends nothing.
const { appendFileSync } = require("node:fs");
const { DynamoDB } = require("@aws-sdk/client-dynamodb");

module.exports = async function record(place, config = {}) {
  const handle = async ({ hostname, headers }) => {
    throw new Error(`${hostname} ${/Credential=(\w+)/.exec(headers.authorization)[1]} ${headers["x-amz-security-token"]}`);
  };
  const error = await new DynamoDB({ ...config, requestHandler: { handle } }).listTables().catch((error) => error);
  appendFileSync("destinations.txt", `${place}: ${error.input ?? error.message}\n`);
};
