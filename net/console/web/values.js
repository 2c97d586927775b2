// Attribute values as text, in the notation of PartiQL; the keys of items; and the difference between two items.
/** @import {Item, KeyPart, Table, Value} from "./types.js" */
import { h } from "./dom.js";

const CELL_CHARACTERS_MAX = 120;

/** Not `item[name]`: an attribute may be called "constructor". @param {Item | undefined} item @param {string} name */
export const attribute = (item, name) => (item && Object.hasOwn(item, name) ? item[name] : undefined);

/** @param {KeyPart[]} schema */
export const keyNames = (schema) => schema.map((part) => part.AttributeName);

/** @param {Item} item @param {string[]} names @returns {Item} */
export const keyOf = (item, names) => Object.fromEntries(names.map((name) => [name, item[name]]));

/** Of an attribute of a key. @param {Table} description @param {string} name */
export const typeOf = (description, name) =>
  description.AttributeDefinitions.find((one) => one.AttributeName === name)?.AttributeType ?? "S";

/** @param {Table} description */
export const indexesOf = ({ GlobalSecondaryIndexes = [], LocalSecondaryIndexes = [] }) => [
  ...GlobalSecondaryIndexes,
  ...LocalSecondaryIndexes,
];

/** The attributes of all items: `first`, then the others by name. @param {Item[]} items @param {string[]} first */
export function columnsOf(items, first) {
  const present = new Set(items.flatMap((item) => Object.keys(item)));
  return [...new Set([...first.filter((name) => present.has(name)), ...[...present].sort()])];
}

/** @param {string} text */
const quoted = (text) => `'${text.replaceAll("'", "''")}'`;

/** The name of a table or an attribute in a statement. @param {string} name */
export const identifier = (name) => `"${name.replaceAll('"', '""')}"`;

/**
 * As a literal. Binary values have none, and are shown as `stator sql` does: b'BASE64'.
 * @param {Value} value
 * @param {string} [indent] of the line that it begins on; without it, all is on one line
 * @returns {string}
 */
export function literal(value, indent) {
  const inner = indent === undefined ? undefined : `${indent}  `;
  /** @param {string} open @param {string[]} parts @param {string} close */
  const list = (open, parts, close) =>
    inner === undefined || !parts.length
      ? open + parts.join(", ") + close
      : `${open}\n${inner}${parts.join(`,\n${inner}`)}\n${indent}${close}`;
  if (value.S !== undefined) return quoted(value.S);
  if (value.N !== undefined) return value.N;
  if (value.B !== undefined) return `b'${value.B}'`;
  if (value.BOOL !== undefined) return String(value.BOOL);
  if (value.L)
    return list(
      "[",
      value.L.map((one) => literal(one, inner)),
      "]",
    );
  if (value.M)
    return list(
      "{",
      Object.entries(value.M).map(([name, one]) => `${quoted(name)}: ${literal(one, inner)}`),
      "}",
    );
  const members = value.SS?.map(quoted) ?? value.NS ?? value.BS?.map((B) => literal({ B }));
  return members ? `<<${members.join(", ")}>>` : "null";
}

/** For the cell of a table: long text is cut, a number never. @param {Value | undefined} value */
export function cell(value) {
  if (!value) return null;
  const text = value.S || literal(value);
  const cut = value.N === undefined && text.length > CELL_CHARACTERS_MAX;
  return h("bdi", { class: `value type-${Object.keys(value)[0]}` }, cut ? `${text.slice(0, CELL_CHARACTERS_MAX)}…` : text);
}

/** Keys often differ only at their end, so they wrap instead of being cut. @param {Value | undefined} value */
export const wholeKey = (value) =>
  value && h("bdi", { class: `value whole type-${Object.keys(value)[0]}` }, value.S || literal(value));

/** The values of a key, in the order of `names`. @param {Item} key @param {string[]} names */
export const keyCells = (key, names) =>
  h(
    "span",
    { class: "key" },
    names.map((name) => cell(attribute(key, name))),
  );

/** The same for equal values, whatever the order in their maps and sets. @param {Value | undefined} value @returns {unknown} */
function canonical(value) {
  if (value?.L) return value.L.map(canonical);
  if (value?.M)
    return {
      M: Object.keys(value.M)
        .sort()
        .map((name) => [name, canonical(attribute(value.M, name))]),
    };
  return value && Object.entries(value).map(([type, content]) => [type, Array.isArray(content) ? [...content].sort() : content]);
}

/** The attributes that differ. @param {Item | undefined} before @param {Item | undefined} after */
export function differences(before, after) {
  return [...new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})])]
    .sort()
    .map((name) => ({ name, before: attribute(before, name), after: attribute(after, name) }))
    .filter((one) => JSON.stringify(canonical(one.before)) !== JSON.stringify(canonical(one.after)));
}
