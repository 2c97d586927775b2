// JavaScript callers have no type check, so a misspelt option would otherwise be ignored.

/**
 * @param {object} options
 * @param {string[]} known
 */
function checkNames(options, known) {
  const hint = `The options are ${known.join(", ")}.`;
  if (typeof options !== "object") throw new TypeError(`Stator takes its options as an object. ${hint}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`Stator has no option "${unknown}" here. ${hint}`);
}

/** @param {import("./index.js").ServerOptions} options */
function checkValues({ init, args = [], credentials }) {
  if (![init || []].flat().every((one) => typeof one === "string"))
    throw new TypeError("init must be a path, or an array of paths.");
  if (!Array.isArray(args)) throw new TypeError('args must be an array, as in ["--throttling", "on"].');
  if (credentials && !(credentials.accessKeyId && credentials.secretAccessKey)) {
    throw new TypeError("credentials must have an accessKeyId and a secretAccessKey.");
  }
}

/** @param {import("./index.js").RunnerOptions} options */
function checkRunnerOptions(options) {
  checkNames(options, ["init", "args", "reset", "scope", "region", "credentials"]);
  checkValues(options);
  for (const [name, value, first, second] of [
    ["reset", options.reset, "test", "file"],
    ["scope", options.scope, "run", "project"],
  ]) {
    if ([undefined, first, second].includes(value)) continue;
    throw new TypeError(`Stator's option ${name} must be "${first}" or "${second}", not ${JSON.stringify(value)}.`);
  }
}

module.exports = { checkNames, checkRunnerOptions, checkValues };
