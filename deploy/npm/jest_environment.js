// jest's Node.js environment, with a server. It runs outside the tests' sandbox, so their mocks and fake timers do not affect it.
const { TestEnvironment } = require("jest-environment-node");
const { prepareFile } = require("./worker.js");

module.exports = class StatorEnvironment extends TestEnvironment {
  #project;
  /** @type {Awaited<ReturnType<typeof prepareFile>> | undefined} */
  #prepareTest;

  /** @param {ConstructorParameters<typeof TestEnvironment>} args */
  constructor(...args) {
    super(...args);
    this.#project = args[0].projectConfig;
  }

  async setup() {
    await super.setup();
    const options = this.#project.testEnvironmentOptions.stator;
    if (!options) throw new TypeError("Your testEnvironmentOptions replace those that stator() returns. Merge the two.");
    this.#prepareTest = await prepareFile(options, this.#project.rootDir, this.global.process);
  }

  /** @param {import("@jest/types").Circus.Event} event */
  async handleTestEvent(event) {
    // jest 29 starts concurrent tests with their file, and reports them later. No moment is then safe for a reset.
    if (event.name === "add_test" && event.concurrent) this.#prepareTest = undefined;
    if (event.name === "test_started") await this.#prepareTest?.();
  }
};
