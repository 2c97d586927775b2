// The plugin for vitest's configuration. It makes each worker run vitest_setup.mjs before a test file.
const path = require("node:path");
const { prepareRun } = require("./worker.js");

/** @param {import("./index.js").RunnerOptions} options */
function stator(options = {}) {
  return {
    name: "stator",
    apply: () => Boolean(process.env.VITEST), // `vite build` may share the configuration.
    /** @param {import("vitest/config", { with: { "resolution-mode": "import" } }).ViteUserConfig} config */
    config(config) {
      prepareRun(options);
      const test = (config.test ??= {});
      const root = path.resolve(test.root ?? config.root ?? ".");
      test.env = { ...test.env, VITEST_STATOR: JSON.stringify({ options, root }) };
      // The project's own setup files may send requests, so they wait for this one.
      test.setupFiles = [path.join(__dirname, "vitest_setup.mjs"), test.setupFiles ?? []].flat();
      test.sequence = { ...test.sequence, setupFiles: "list" };
    },
  };
}

module.exports = { stator };
