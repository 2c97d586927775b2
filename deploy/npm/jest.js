// The settings for jest's configuration. They make each worker run its test files in jest_environment.js.
const { prepareRun } = require("./worker.js");

/** @type {typeof import("./jest.js").stator} */
function stator(options = {}) {
  prepareRun(options);
  return { testEnvironment: require.resolve("./jest_environment.js"), testEnvironmentOptions: { stator: options } };
}

module.exports = { stator };
