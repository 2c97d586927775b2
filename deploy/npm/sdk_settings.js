// The settings that lead AWS's SDKs to an endpoint, whatever the user's variables and ~/.aws/config say.
const REGION = "us-east-1";
const DUMMY_KEY = "any";
// These would bring in another identity.
const CONFLICTING = ["AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"];

/**
 * @param {string} endpoint
 * @returns {import("./index.js").ClientConfig}
 */
function clientConfig(endpoint) {
  const credentials = { accessKeyId: DUMMY_KEY, secretAccessKey: DUMMY_KEY };
  return { endpoint, region: REGION, credentials, useFipsEndpoint: false, useDualstackEndpoint: false };
}

/** @param {string} endpoint */
function clientEnvironment(endpoint) {
  return {
    AWS_ENDPOINT_URL_DYNAMODB: endpoint,
    AWS_ENDPOINT_URL_DYNAMODB_STREAMS: endpoint,
    AWS_ACCESS_KEY_ID: DUMMY_KEY,
    AWS_SECRET_ACCESS_KEY: DUMMY_KEY,
    AWS_REGION: REGION,
    AWS_DEFAULT_REGION: REGION,
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false",
    AWS_USE_FIPS_ENDPOINT: "false",
    AWS_USE_DUALSTACK_ENDPOINT: "false",
  };
}

/**
 * @param {NodeJS.ProcessEnv} environment
 * @param {string} endpoint
 */
function redirect(environment, endpoint) {
  for (const name of CONFLICTING) delete environment[name];
  Object.assign(environment, clientEnvironment(endpoint));
}

module.exports = { clientConfig, clientEnvironment, redirect };
