// The server of one test file: when it is reset, and what it says about a failed test.
const { warnOnce } = require("./run_notes.js");

const REQUESTS_SHOWN = 10;
const UNDONE =
  "a reset has undone what beforeAll, or other code outside of the tests, wrote. " +
  'To keep it, call resetBefore("file") of "stator" in that file';

/** @typedef {{number: number, operation: string, table?: string, error?: string, message?: string}} LoggedRequest */

class TestFile {
  /** @type {Promise<void> | undefined} */
  #fresh;
  /** @type {object | undefined} */
  #group;
  #lastRequest = 0;
  #instance = "";
  #writesOfTests = 0;
  #undidWrites = false;

  /**
   * @param {import("./server.js").Server} server
   * @param {"test" | "file"} reset
   */
  constructor(server, reset) {
    this.server = server;
    this.reset = reset;
  }

  async begin() {
    await this.#refresh();
    for (const warning of (await this.server.diagnosis("/dev")).warnings ?? []) warnOnce(warning);
  }

  /** @param {object} [group] Tests that run concurrently pass the same one. */
  beforeTest(group) {
    // A group shares one reset, since a second one would delete the data of a running test.
    if (!(group && group === this.#group)) this.#fresh = this.#prepare(this.#fresh === undefined);
    this.#group = group;
    return this.#fresh;
  }

  /**
   * @param {string} name
   * @param {boolean} failed
   */
  async afterTest(name, failed) {
    if (this.reset === "test") this.#writesOfTests = await this.#writes();
    if (!failed) return;
    if (this.#undidWrites) warnOnce(UNDONE);
    const requests = (await this.#newRequests()).filter(({ error }) => error).slice(-REQUESTS_SHOWN);
    const lines = requests.map(
      ({ operation, table = "", error, message = "" }) => `  ${operation} ${table}: ${error} ${JSON.stringify(message)}\n`,
    );
    if (lines.length) process.stderr.write(`stator: the last failed requests of "${name}":\n${lines.join("")}`);
  }

  /** @param {boolean} isFirst */
  async #prepare(isFirst) {
    if (this.reset === "test") {
      this.#undidWrites = (await this.#writes()) > this.#writesOfTests;
      // Later writes may be the cleanup of an afterAll, so only a failure mentions them.
      if (this.#undidWrites && isFirst) warnOnce(UNDONE);
      await this.#refresh();
    }
    await this.#newRequests();
  }

  #refresh() {
    return this.server.running ? this.server.reset() : this.server.start();
  }

  async #writes() {
    return (await this.server.diagnosis("/dev")).writes ?? 0;
  }

  /** @returns {Promise<LoggedRequest[]>} */
  async #newRequests() {
    const { instance, requests = [] } = await this.server.diagnosis(`/requests?since=${this.#lastRequest}`);
    const hasRestarted = instance !== this.#instance && this.#lastRequest !== 0;
    this.#instance = instance;
    this.#lastRequest = hasRestarted ? 0 : (requests.at(-1)?.number ?? this.#lastRequest);
    return hasRestarted ? this.#newRequests() : requests;
  }
}

exports.TestFile = TestFile;
