// What the processes of one test run tell each other, as empty files in a temporary folder.
const { createHash } = require("node:crypto");
const { existsSync, mkdtempSync, rmSync, writeFileSync } = require("node:fs");
const { tmpdir } = require("node:os");
const path = require("node:path");

const FOLDER = Symbol.for("stator.notes");

/** Call it in the main process, before the workers start. */
function beginNotes() {
  if (Reflect.has(process, FOLDER)) return;
  const folder = mkdtempSync(path.join(tmpdir(), "stator-run-"));
  Reflect.set(process, FOLDER, folder);
  process.env.STATOR_RUN_NOTES = folder;
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
}

/** @param {string} note */
function fileOf(note) {
  const folder = process.env.STATOR_RUN_NOTES;
  return folder ? path.join(folder, createHash("sha256").update(note).digest("hex")) : "";
}

/** @param {string} note */
const hasNote = (note) => existsSync(fileOf(note));

/**
 * Returns false if a process of this run has added it before.
 * @param {string} note
 */
function addNote(note) {
  try {
    writeFileSync(fileOf(note), "", { flag: "wx" });
    return true;
  } catch {
    return !hasNote(note);
  }
}

/**
 * It avoids the console, since some suites fail a test that uses it.
 * @param {string} warning
 */
function warnOnce(warning) {
  if (addNote(warning)) process.stderr.write(`stator: warning: ${warning}\n`);
}

module.exports = { addNote, beginNotes, hasNote, warnOnce };
