// jest's Node.js environment, with a server. It runs outside the tests' sandbox, so their mocks and fake timers do not affect it.
const { createRequire } = require("node:module");
const { addNote } = require("./run_notes.js");
const { NO_SERVER, redirect } = require("./sdk_settings.js");
const { prepareFile } = require("./worker.js");

/** @returns {typeof import("jest-environment-node")} */
function loadNodeEnvironment() {
  try {
    return require("jest-environment-node");
  } catch {
    // Yarn lets only declared dependencies be loaded, and a copy of our own might not match the project's jest.
    return ["jest", "@jest/core", "jest-config"].reduce(
      (from, name) => createRequire(from.resolve(name)),
      require,
    )("jest-environment-node");
  }
}

const { TestEnvironment } = loadNodeEnvironment();

module.exports = class StatorEnvironment extends TestEnvironment {
  #project;
  /** @type {import("./test_file.js").TestFile | undefined} */
  #file;
  #hasConcurrentTests = false;

  /** @param {ConstructorParameters<typeof TestEnvironment>} args */
  constructor(...args) {
    super(...args);
    this.#project = args[0].projectConfig;
    // jest runs `setupFiles` before setup().
    redirect(this.global.process.env, NO_SERVER, this.#project.testEnvironmentOptions.stator ?? {});
    Reflect.set(this.global.process, Symbol.for("stator.environment"), true);
  }

  async setup() {
    await super.setup();
    addNote("environment");
    const options = this.#project.testEnvironmentOptions.stator;
    if (!options) throw new TypeError("Your testEnvironmentOptions replace those that stator() returns. Merge the two.");
    this.#file = await prepareFile(options, [this.#project.rootDir, this.#project.cwd], this.global.process);
  }

  /** @param {import("@jest/types").Circus.Event} event */
  async handleTestEvent(event) {
    // jest 29 starts concurrent tests with their file, and reports them later. No moment is then safe for a reset.
    if (event.name === "add_test" && event.concurrent) this.#hasConcurrentTests = true;
    if (event.name === "test_started" && !this.#hasConcurrentTests) await this.#file?.beforeTest();
    if (event.name === "test_done") await this.#file?.afterTest(event.test.name, event.test.errors.length > 0);
  }
};
