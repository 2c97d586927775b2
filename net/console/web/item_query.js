// A scan or query as the user describes it: its form in the page's address, and the request that it makes. Pure.
/** @import {Item, Table, Value} from "./types.js" */
import { Placeholders } from "./expressions.js";
import { attribute, indexesOf, keyNames, typeOf } from "./values.js";

export const KEY_OPERATORS = ["=", "<", "<=", ">", ">=", "begins with", "between"];
export const PRESENCE_OPERATORS = ["exists", "does not exist"];
export const FILTER_OPERATORS = [
  "=",
  "<>",
  "<",
  "<=",
  ">",
  ">=",
  "begins with",
  "contains",
  "does not contain",
  ...PRESENCE_OPERATORS,
];
const NEGATIVE_OPERATORS = ["<>", "does not contain", "does not exist"];
const NESTED_PATH = /^[^.[\]]+(\.[^.[\]]+|\[\d{1,6}\]){1,31}$/;
const SEEN_PATHS_MAX = 500;
/** @type {[string, string][]} */
export const FILTER_TYPES = [
  ["S", "String"],
  ["N", "Number"],
  ["B", "Binary"],
  ["BOOL", "Boolean"],
  ["NULL", "Null"],
];

/**
 * @typedef {{name: string, operator: string, value: string, upper: string}} KeyCondition `upper` is the end of "between"
 * @typedef {{name: string, operator: string, type: string, value: string}} Filter
 * @typedef {{index: string, keys: KeyCondition[], descending: boolean, filters: Filter[], columns: string[]}} Query
 */

/** @param {Query} query */
export function toParameters({ index, keys, descending, filters, columns }) {
  const parameters = new URLSearchParams(index ? { index } : {});
  for (const { name, operator, value, upper } of keys) {
    parameters.set(`key.${name}`, value);
    if (operator !== "=") parameters.set(`is.${name}`, operator);
    if (operator === "between") parameters.set(`and.${name}`, upper);
  }
  if (descending) parameters.set("order", "descending");
  for (const filter of filters) for (const [part, text] of Object.entries(filter)) parameters.append(part, text);
  for (const column of columns) parameters.append("column", column);
  return parameters;
}

/** An address may hold anything; requestOf() checks the result. @param {URLSearchParams} parameters @returns {Query} */
export function fromParameters(parameters) {
  const names = [...parameters.keys()].filter((one) => one.startsWith("key.")).map((one) => one.slice("key.".length));
  return {
    index: parameters.get("index") ?? "",
    keys: names.map((name) => ({
      name,
      operator: parameters.get(`is.${name}`) ?? "=",
      value: parameters.get(`key.${name}`) ?? "",
      upper: parameters.get(`and.${name}`) ?? "",
    })),
    descending: parameters.get("order") === "descending",
    filters: parameters.getAll("name").map((name, at) => ({
      name,
      operator: parameters.getAll("operator")[at] ?? "=",
      type: parameters.getAll("type")[at] ?? "S",
      value: parameters.getAll("value")[at] ?? "",
    })),
    columns: parameters.getAll("column"),
  };
}

/** The key of the index, or of the table if it has no such index. @param {Table} description @param {string} index */
export const schemaOf = (description, index) =>
  (indexesOf(description).find((one) => one.IndexName === index) ?? description).KeySchema;

/** The attributes that say where a page ends. @param {Table} description @param {string} index */
export const pageKeys = (description, index) => [
  ...new Set([...keyNames(schemaOf(description, index)), ...keyNames(description.KeySchema)]),
];

/**
 * The query for the items that share a key with `item`, up to and including the attribute `name`; undefined if that is no key.
 * If it belongs to several keys, a partition key wins over a sort key, then the `current` index, then the table.
 * @param {Table} description
 * @param {string} current the index that is being read; empty for the table
 * @param {Item} item
 * @param {string} name
 * @returns {Pick<Query, "index" | "keys"> | undefined}
 */
export function queryOfKey(description, current, item, name) {
  // An item is not in an index if it lacks an attribute of its key, or has it with another type.
  const textOf = (/** @type {string} */ key) => attribute(item, key)?.[/** @type {"S" | "N" | "B"} */ (typeOf(description, key))];
  const sources = [current, "", ...indexesOf(description).map(({ IndexName }) => IndexName)]
    .map((index) => ({ index, schema: schemaOf(description, index) }))
    .filter(({ schema }) => keyNames(schema).every(textOf));
  for (const role of ["HASH", "RANGE"]) {
    for (const { index, schema } of sources) {
      const last = schema.findIndex((part) => part.AttributeName === name && part.KeyType === role);
      if (last < 0) continue;
      const names = keyNames(schema.filter((part, at) => part.KeyType === "HASH" || at <= last));
      return { index, keys: names.map((key) => ({ name: key, operator: "=", value: textOf(key) ?? "", upper: "" })) };
    }
  }
  return undefined;
}

/** @param {string} name of the attribute, for errors @param {string} type @param {string} text @returns {Value} */
function valueOf(name, type, text) {
  if (type === "S") return { S: text };
  if (type === "N" || type === "B") return { [type]: text.trim() };
  if (type === "NULL") return { NULL: true };
  if (type !== "BOOL") throw new Error(`The filter on ${name} has the unknown type ${type}.`);
  if (!/^\s*(true|false)\s*$/i.test(text)) throw new Error(`The filter on ${name} needs the value true or false.`);
  return { BOOL: /true/i.test(text) };
}

/**
 * Adds the item's paths to `seen`, each with the type that a filter on it most likely needs.
 * @param {Item} item
 * @param {Map<string, string>} seen
 */
export function notePaths(item, seen, prefix = "") {
  for (const [name, value] of Object.entries(item)) {
    if (seen.size >= SEEN_PATHS_MAX) return;
    const [type] = Object.keys(value.L?.[0] ?? value);
    if (value.M) notePaths(value.M, seen, `${prefix}${name}.`);
    else if (type !== "NULL") seen.set(prefix + name, type === "BOOL" ? type : (/^[NB]/.exec(type)?.[0] ?? "S"));
  }
}

/** @param {Placeholders} placeholders @param {Filter & {upper?: string}} condition @param {string[]} operators those allowed */
function conditionText(placeholders, { name, operator, type, value, upper = "" }, operators, path = placeholders.path(name)) {
  if (!operators.includes(operator)) throw new Error(`The condition on ${name} has the unknown operator ${operator}.`);
  if (operator === "exists") return `attribute_exists(${path})`;
  if (operator === "does not exist") return `attribute_not_exists(${path})`;
  const operand = placeholders.value(valueOf(name, type, value));
  if (operator === "between") return `${path} BETWEEN ${operand} AND ${placeholders.value(valueOf(name, type, upper))}`;
  if (operator === "begins with") return `begins_with(${path}, ${operand})`;
  if (operator === "contains") return `contains(${path}, ${operand})`;
  if (operator === "does not contain") return `NOT contains(${path}, ${operand})`;
  return `${path} ${operator} ${operand}`;
}

/**
 * A name such as address.city or tags[0] is usually a path, but an attribute may have that very name. The filter covers both.
 * @param {Placeholders} placeholders
 * @param {Filter} filter
 */
function filterText(placeholders, filter) {
  const onAttribute = conditionText(placeholders, filter, FILTER_OPERATORS);
  if (!NESTED_PATH.test(filter.name)) return onAttribute;
  const path = filter.name.replace(/(^|\.)([^.[]+)/g, (_, dot, name) => dot + placeholders.path(name));
  const onPath = conditionText(placeholders, filter, FILTER_OPERATORS, path);
  return `(${onAttribute} ${NEGATIVE_OPERATORS.includes(filter.operator) ? "AND" : "OR"} ${onPath})`;
}

/** The request of a Query if there are conditions on keys, else that of a Scan. @param {Table} description @param {Query} query */
export function requestOf(description, { index, keys, descending, filters }) {
  const [partitionKey] = keyNames(schemaOf(description, index));
  if (keys.length && !keys.some(({ name }) => name === partitionKey)) {
    throw new Error(`A query needs a value for ${partitionKey}. To search all items by another attribute, add a filter.`);
  }
  const placeholders = new Placeholders();
  const onKeys = keys.map((key) => conditionText(placeholders, { ...key, type: typeOf(description, key.name) }, KEY_OPERATORS));
  const onItems = filters.map((filter) => filterText(placeholders, filter));
  return {
    TableName: description.TableName,
    IndexName: index || undefined,
    KeyConditionExpression: onKeys.join(" AND ") || undefined,
    ScanIndexForward: keys.length ? !descending : undefined,
    FilterExpression: onItems.join(" AND ") || undefined,
    ...placeholders.members(),
  };
}
