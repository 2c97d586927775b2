// What the setups for vitest and jest share: a server for each worker, and the rule for resetting it.
/** @import { RunnerOptions } from "./index.js" */
const path = require("node:path");
const { binary } = require("./binary.js");
const { checkNames } = require("./options.js");
const { redirect } = require("./sdk_settings.js");
const { Server } = require("./server.js");
const { ServerError } = require("./server_error.js");

// The runners may load this module again for each test file, so its state is kept in properties of `process`.
const SERVERS = Symbol.for("stator.servers");
const CURRENT = Symbol.for("stator.current");
const NO_SERVER =
  "No Stator server runs here. Only test files that are set up by stator() of stator/vitest or stator/jest have one.";

/**
 * Runs in the runner's main process. Code that gets no server, such as a global setup, inherits an endpoint that is not a URL.
 * Its clients therefore fail instead of calling AWS.
 * @param {RunnerOptions} options
 */
function prepareRun(options) {
  checkNames(options, ["init", "args", "reset"]);
  if (![undefined, "test", "file"].includes(options.reset)) {
    throw new TypeError(`Stator's option reset must be "test" or "file", not ${JSON.stringify(options.reset)}.`);
  }
  binary(); // An unsupported platform is reported once, and not for each file.
  redirect(process.env, NO_SERVER);
}

/**
 * A worker may run the files of several projects, which have different options.
 * @param {import("./index.js").ServerOptions} options
 */
function serverOfWorker(options) {
  /** @type {Map<string, Server>} */
  const servers = Reflect.get(process, SERVERS) ?? new Map();
  const key = JSON.stringify(options);
  const server = servers.get(key) ?? new Server(options);
  Reflect.set(process, SERVERS, servers.set(key, server));
  return server;
}

/**
 * Leads a test file to a fresh server, and returns the function to await before each of its tests.
 * @param {RunnerOptions} options
 * @param {string} root The folder of the project.
 * @param {NodeJS.Process} testProcess The object `process` that the file sees. In jest, it is a copy.
 * @returns {Promise<(group?: object) => Promise<unknown>>} Tests that run concurrently pass the same group.
 */
async function prepareFile({ init, args, reset = "test" }, root, testProcess) {
  const server = serverOfWorker({ inMemory: true, dev: true, init: init && path.resolve(root, init), args });
  const refresh = () => (server.running ? server.reset() : server.start());
  let fresh = refresh();
  await fresh;
  redirect(testProcess.env, server.endpoint);
  // It is wrapped in a function because jest copies and clears the objects that it finds in `process`.
  Reflect.set(testProcess, CURRENT, () => server);
  /** @type {object | undefined} */
  let previousGroup;
  return (group) => {
    // A group of concurrent tests shares one reset, since a second one would delete the tables of a running test.
    if (reset === "test" && !(group && group === previousGroup)) fresh = refresh();
    previousGroup = group;
    return fresh;
  };
}

/** @type {typeof import("./index.js").testServer} */
function testServer() {
  const current = Reflect.get(process, CURRENT);
  if (!current) throw new ServerError(NO_SERVER);
  return current();
}

module.exports = { prepareFile, prepareRun, testServer };
