// Finds the program `stator`. package.json has no "os" or "cpu", because npm would then refuse to install the user's whole
// project on other platforms, and name no remedy.
const { spawnSync } = require("node:child_process");
const os = require("node:os");
const path = require("node:path");
const { builtFor } = require("./package.json");
const { ServerError } = require("./server_error.js");

const USE_CONTAINER =
  "Run your tests in a Debian container such as node:22, or start Stator's image with --database-per-key and set STATOR_TEST_SERVER";

/** Returns how this machine differs from the package's, and the remedy. */
function mismatch() {
  if (os.platform() !== "linux") return `runs ${os.platform()}. ${USE_CONTAINER}`;
  if (os.machine() !== builtFor.machine) return `is ${os.machine()}. Make a package on it with \`deploy/package npm\``;
  const glibc = /^glibc (\S+)/.exec(spawnSync("getconf", ["GNU_LIBC_VERSION"], { encoding: "utf8" }).stdout)?.[1];
  if (!glibc) return `has no glibc, according to getconf. ${USE_CONTAINER}`;
  if (glibc.localeCompare(builtFor.glibc, "en", { numeric: true }) < 0) return `has glibc ${glibc}. ${USE_CONTAINER}`;
  return undefined;
}

function binary() {
  if (process.env.STATOR_BINARY) return process.env.STATOR_BINARY;
  const problem = mismatch();
  if (!problem) return path.join(__dirname, "bin", "stator");
  throw new ServerError(
    `This Stator package needs Linux on ${builtFor.machine} with glibc ${builtFor.glibc} or newer, but this machine ${problem}. ` +
      "See docs/start/install.md in Stator's repository.",
  );
}

module.exports = { binary };
