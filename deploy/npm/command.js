#!/usr/bin/env node
// The command `stator`. It runs the program, and passes on signals and the exit code.
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const { constants } = require("node:os");
const { isatty } = require("node:tty");
const { binary } = require("./binary.js");

async function main() {
  const child = spawn(binary(), process.argv.slice(2), { stdio: "inherit" });
  process.on("SIGTERM", (signal) => child.kill(signal));
  process.on("SIGHUP", (signal) => child.kill(signal));
  // A terminal sends Ctrl-C to both processes, and the program must not get it twice.
  process.on("SIGINT", (signal) => isatty(0) || child.kill(signal));
  const [code] = await once(child, "exit");
  process.exitCode = child.signalCode ? 128 + constants.signals[child.signalCode] : code;
}

main().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
