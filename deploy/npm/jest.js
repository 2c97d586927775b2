// The settings for jest's configuration. They make each worker run its test files in jest_environment.js.
const { hasNote, warnOnce } = require("./run_notes.js");
const { prepareRun } = require("./worker.js");

/**
 * jest prints only "Invalid URL" for a request without a server, and stator() cannot see what overrides its settings.
 * @param {number} code
 */
function explainFailedRun(code) {
  if (!(code || process.exitCode) || hasNote("environment")) return;
  warnOnce(
    'no test file had a server, so DynamoDB requests fail with "Invalid URL". ' +
      "Remove your own testEnvironment, and with `projects`, put stator() into the project that needs it",
  );
}

/** @type {typeof import("./jest.js").stator} */
function stator(options = {}) {
  prepareRun(options);
  if (options.scope !== "project" && !process.listeners("exit").includes(explainFailedRun)) {
    process.prependListener("exit", explainFailedRun);
    // Without --forceExit, jest sets the exit code in a listener of its own, which ours has to follow.
    process.once("beforeExit", () => hasNote("environment") || process.off("exit", explainFailedRun).on("exit", explainFailedRun));
  }
  const guard = options.scope === "project" ? { setupFiles: [require.resolve("./jest_guard.js")] } : {};
  return { testEnvironment: require.resolve("./jest_environment.js"), testEnvironmentOptions: { stator: options }, ...guard };
}

module.exports = { stator };
