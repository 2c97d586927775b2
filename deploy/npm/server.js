// A server through its restarts, and the calls of its admin port. index.d.ts documents the methods.
/** @import * as types from "./index.js" */
const { once } = require("node:events");
const { readFileSync, statSync } = require("node:fs");
const { request } = require("node:http"); // Tests often replace fetch().
const { text } = require("node:stream/consumers");
const { checkNames } = require("./options.js");
const { clientConfig, clientEnvironment } = require("./sdk_settings.js");
const { ServerError } = require("./server_error.js");
const { ServerProcess } = require("./server_process.js");

const ADMIN_TIMEOUT_MS = 600_000;

/** A server inherits STATOR_ADMIN_TOKEN_FILE, and then requires that token. */
function adminHeaders() {
  /** @type {Record<string, string>} */
  const headers = { "x-stator-command": "1" };
  const file = process.env.STATOR_ADMIN_TOKEN_FILE;
  try {
    if (file && statSync(file).isFile()) headers.authorization = `Bearer ${readFileSync(file, "latin1").trim()}`;
  } catch {
    // The server reports an unreadable file, unless a flag overrides the variable.
  }
  return headers;
}

/** @implements {types.Server} */
class Server {
  #args;
  #port;
  /** @type {Record<string, string>} */
  #adminHeaders = {};
  /** @type {ServerProcess | undefined} */
  #process;
  /** @type {{endpoint: string, adminUrl: string} | undefined} */
  #addresses;
  /** @type {Promise<unknown>} */
  #lastTransition = Promise.resolve();

  /** @param {types.ServerOptions} options */
  constructor(options = {}) {
    checkNames(options, ["inMemory", "dataDir", "port", "init", "dev", "args"]);
    const { inMemory, dataDir, port = 0, init, dev, args = [] } = options;
    if (inMemory && dataDir !== undefined) throw new TypeError("Give inMemory or dataDir, not both.");
    if (!Array.isArray(args)) throw new TypeError('args must be an array, as in ["--throttling", "on"].');
    this.#port = String(port);
    this.#args = [...args, ...(inMemory ? ["--in-memory"] : ["--data-dir", dataDir ?? "stator-data"])];
    if (init) this.#args.push("--init", init);
    if (dev) this.#args.push("--dev");
  }

  async start() {
    await this.#transition(async () => {
      if (this.running) return;
      this.#adminHeaders = adminHeaders();
      this.#process = new ServerProcess(["--host", "127.0.0.1", "--port", this.#port, "--admin-port", "0", ...this.#args]);
      this.#addresses = await this.#process.ready();
      this.#port = new URL(this.endpoint).port;
    });
    return this;
  }

  stop() {
    return this.#transition(() => this.#process?.end("SIGTERM"));
  }

  kill() {
    return this.#transition(() => this.#process?.end("SIGKILL"));
  }

  get running() {
    return this.#process?.running ?? false;
  }

  get endpoint() {
    return this.#knownAddresses().endpoint;
  }

  get adminUrl() {
    return this.#knownAddresses().adminUrl;
  }

  log() {
    return this.#process?.log() ?? "";
  }

  clientConfig() {
    return clientConfig(this.endpoint);
  }

  environment() {
    return clientEnvironment(this.endpoint);
  }

  async reset() {
    await this.#admin("POST", "/reset");
  }

  /** @type {types.Server["addFault"]} */
  async addFault(kind, options = {}) {
    checkNames(options, ["table", "operation", "rate", "seed", "delayMs", "count"]);
    const { delayMs, ...fields } = options;
    return (await this.#admin("POST", "/faults", { kind, ...fields, delay_ms: delayMs })).id;
  }

  async faults() {
    /** @type {{faults: (types.Fault & {delay_ms?: number})[]}} */
    const { faults } = await this.#admin("GET", "/faults");
    return faults.map(({ delay_ms: delayMs, ...fields }) => ({ ...fields, delayMs }));
  }

  /** @param {number} [id] */
  async clearFaults(id) {
    await this.#admin("POST", "/faults/clear", { id });
  }

  /**
   * Runs starts and stops in the order of their calls, even if the caller does not wait between them.
   * @param {() => Promise<void> | undefined} step
   */
  #transition(step) {
    const done = this.#lastTransition.then(step, step);
    this.#lastTransition = done;
    return done;
  }

  #knownAddresses() {
    if (!this.#addresses) throw new ServerError("The server has not started. Call `await server.start()` first.");
    return this.#addresses;
  }

  /**
   * @param {string} method
   * @param {string} route
   * @param {object} [body]
   */
  async #admin(method, route, body) {
    const url = this.adminUrl + route;
    // Another worker's server may have the port by now.
    if (!this.running) throw new ServerError(`${method} ${route}: the server has ended:\n${this.log()}`);
    // The global agent may use a proxy.
    const call = request(url, { method, agent: false, headers: this.#adminHeaders, timeout: ADMIN_TIMEOUT_MS });
    call.on("timeout", () => call.destroy(new Error(`no response after ${ADMIN_TIMEOUT_MS / 1000} s`)));
    const [response] = await once(call.end(JSON.stringify(body)), "response").catch((cause) => {
      throw new ServerError(`${method} ${route}: ${cause.message}:\n${this.log()}`, { cause });
    });
    const content = await text(response);
    if (response.statusCode === 200) return JSON.parse(content);
    throw new ServerError(`${method} ${route}: ${content.startsWith("{") ? JSON.parse(content).message : content}`);
  }
}

module.exports = { Server };
