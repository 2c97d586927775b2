// The plugin for vitest's configuration. It makes each worker run vitest_setup.mjs before a test file.
const path = require("node:path");
const { warnOnce } = require("./run_notes.js");
const { clientEnvironment } = require("./sdk_settings.js");
const { prepareRun } = require("./worker.js");

const SETUP = path.join(__dirname, "vitest_setup.mjs");
const INIT_FILES = "**/*.{json,jsonl,ndjson,csv,tsv,ion,gz,zst,yaml,yml,template,tfstate}";

/**
 * @param {Partial<NodeJS.ProcessEnv>} environment
 * @param {import("./index.js").RunnerOptions} options
 */
function warnOfOverrides(environment, options) {
  for (const [name, option] of /** @type {const} */ ([
    ["AWS_REGION", "region"],
    ["AWS_ACCESS_KEY_ID", "credentials"],
  ])) {
    if ([undefined, clientEnvironment("", options)[name]].includes(environment[name])) continue;
    warnOnce(`stator() overrides ${name} of test.env. To choose it, use the option ${option}`);
  }
}

/** @param {import("./index.js").RunnerOptions} options */
function stator(options = {}) {
  let root = ".";
  return {
    name: "stator",
    apply: () => Boolean(process.env.VITEST), // `vite build` may share the configuration.
    // Projects inherit the configuration as it is before vitest's own first hook, so this one has to be earlier.
    enforce: "pre",
    config: {
      order: "pre",
      /** @param {import("vitest/config", { with: { "resolution-mode": "import" } }).ViteUserConfig} config */
      handler(config) {
        prepareRun(options);
        const test = (config.test ??= {});
        root = path.resolve(test.root ?? config.root ?? ".");
        warnOfOverrides(test.env ?? {}, options);
        test.env = { ...test.env, VITEST_STATOR: JSON.stringify({ options, root }) };
        // The project's own setup files may send requests, so they wait for this one.
        test.setupFiles = [...new Set([SETUP, test.setupFiles ?? []].flat())];
        test.sequence = { ...test.sequence, setupFiles: "list" };
      },
    },
    /** @param {import("vitest/node", { with: { "resolution-mode": "import" } }).VitestPluginContext} context */
    configureVitest({ vitest }) {
      for (const one of [options.init || []].flat()) {
        const watched = path.resolve(root, one).replaceAll(path.sep, "/");
        vitest.config.forceRerunTriggers.push(watched, `${watched}/${INIT_FILES}`);
        if (vitest.config.watch) vitest.vite.watcher.add(watched);
      }
    },
  };
}

module.exports = { stator };
