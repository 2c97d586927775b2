// A database on the server that STATOR_TEST_SERVER names. It takes the place of a ServerProcess.
const { text } = require("node:stream/consumers");
const { adminCall } = require("./admin_call.js");
const { ServerError } = require("./server_error.js");

class SharedDatabase {
  #server;
  #url;
  /** @type {import("node:http").IncomingMessage | undefined} The server drops the database when this connection ends. */
  #hold;

  /**
   * @param {string} server
   * @param {string} key
   * @param {string} [region] That of the clients. It matters to a server with --separate-regions.
   */
  constructor(server, key, region) {
    /** @type {Record<string, string>} */
    this.adminHeaders = region ? { "x-stator-region": encodeURIComponent(region) } : {};
    this.#server = server.replace(/\/+$/, "");
    this.#url = `${this.#server}/databases/${key}`;
  }

  get running() {
    return this.#hold !== undefined && !this.#hold.destroyed;
  }

  async ready() {
    let advice = " It must be the http:// endpoint of `stator serve --in-memory --dev --database-per-key`.";
    try {
      const listing = await text(await adminCall("GET", `${this.#server}/databases`));
      if (!listing.startsWith("{") || !JSON.parse(listing).databases) throw new Error("it is another kind of server");
      advice = "";
      this.#hold = await adminCall("POST", `${this.#url}/hold`, this.adminHeaders);
      this.#hold.resume().socket.setTimeout(0).unref();
      await text(await adminCall("POST", `${this.#url}/reset`, this.adminHeaders)); // This waits for its tables.
    } catch (cause) {
      this.#hold?.destroy();
      throw new ServerError(`STATOR_TEST_SERVER=${this.#server} gave no database (${cause}).${advice}`, { cause });
    }
    return { endpoint: this.#url, adminUrl: this.#url };
  }

  async end() {
    if (!this.running) return;
    await text(await adminCall("POST", `${this.#url}/drop`));
    this.#hold?.destroy();
  }

  log() {
    return `See the log of the server at ${this.#server}.`;
  }
}

exports.SharedDatabase = SharedDatabase;
