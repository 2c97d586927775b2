// What the setups for vitest and jest share: a server for each worker, and the environment that leads to it.
/** @import { RunnerOptions } from "./index.js" */
const { randomUUID } = require("node:crypto");
const { existsSync } = require("node:fs");
const path = require("node:path");
const { checkRunnerOptions } = require("./options.js");
const { beginNotes, warnOnce } = require("./run_notes.js");
const { NO_SERVER, redirect } = require("./sdk_settings.js");
const { Server } = require("./server.js");
const { ServerError } = require("./server_error.js");
const { SharedDatabase } = require("./shared_database.js");
const { TestFile } = require("./test_file.js");

// The runners may load this module again for each test file, so its state is kept in properties of `process`.
const SERVERS = Symbol.for("stator.servers");
const CURRENT = Symbol.for("stator.current");

/**
 * Runs in the runner's main process. Code that gets no server, such as a global setup, inherits an endpoint that is not a URL.
 * Its clients therefore fail instead of calling AWS.
 * @param {RunnerOptions} options
 */
function prepareRun(options) {
  checkRunnerOptions(options);
  beginNotes();
  if (options.scope !== "project") redirect(process.env, NO_SERVER, options);
}

/**
 * A worker may run the files of several projects, which have different options.
 * @param {import("./index.js").ServerOptions} options
 */
function serverOfWorker(options) {
  /** @type {Map<string, Server>} */
  const servers = Reflect.get(process, SERVERS) ?? new Map();
  const key = JSON.stringify(options);
  const shared = process.env.STATOR_TEST_SERVER;
  for (const name of /** @type {const} */ (["init", "args"])) {
    if (shared && options[name]?.length) {
      warnOnce(`${name} is ignored, because the tests use the server of STATOR_TEST_SERVER with its own options`);
    }
  }
  const database = shared ? new SharedDatabase(shared, `held-${randomUUID()}`, options.region) : undefined;
  const server = servers.get(key) ?? new Server(options, database);
  Reflect.set(process, SERVERS, servers.set(key, server));
  return server;
}

/**
 * Leads a test file to a fresh server.
 * @param {RunnerOptions} options
 * @param {string[]} roots The folders that `init` may be relative to. The first that has it counts.
 * @param {NodeJS.Process} testProcess The object `process` that the file sees. In jest, it is a copy.
 */
async function prepareFile(options, roots, testProcess) {
  checkRunnerOptions(options);
  const { args, region, credentials, reset = "test" } = options;
  const init = [options.init || []]
    .flat()
    .map((one) => roots.map((root) => path.resolve(root, one)).find(existsSync) ?? path.resolve(roots[0], one));
  const file = new TestFile(serverOfWorker({ inMemory: true, dev: true, init, args, region, credentials }), reset);
  await file.begin();
  redirect(testProcess.env, file.server.endpoint, options);
  // It is wrapped in a function because jest copies and clears the objects that it finds in `process`.
  Reflect.set(testProcess, CURRENT, () => file);
  return file;
}

/** @returns {TestFile} */
function currentFile() {
  const current = Reflect.get(process, CURRENT);
  if (!current) throw new ServerError(NO_SERVER);
  return current();
}

/** @type {typeof import("./index.js").testServer} */
function testServer() {
  return currentFile().server;
}

/** @type {typeof import("./index.js").resetBefore} */
function resetBefore(reset) {
  checkRunnerOptions({ reset });
  currentFile().reset = reset;
}

module.exports = { prepareFile, prepareRun, resetBefore, testServer };
