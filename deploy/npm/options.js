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

module.exports = { checkNames };
