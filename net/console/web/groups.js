// Consumer groups, triggers and Kinesis destinations. Their errors are read from the groups' table with the user's rights; their
// lag is what the metadata leader has measured.
/** @import {History, Item} from "./types.js" */
import { cluster, fromNode, GROUPS_TABLE } from "./cluster.js";
import { apiCommand } from "./commands.js";
import { h } from "./dom.js";
import { count, duration } from "./format.js";
import { itemsOfPage, openGroup, rowOf } from "./group_actions.js";
import { call, isError, listAll, now, unlessRefused } from "./server.js";
import { badge, button, empty, href, muted, PagedList, wrapping } from "./widgets.js";

const LATE_SECONDS = 60;

/**
 * @typedef {{table: string, group: string, kind: string, rows: Item[], stored?: string, seconds?: number | null,
 *   records?: number | null, paused?: boolean}} Group
 */

/** As shown_group() in consumers/trigger_rules.h. @param {string} stored TABLE/GROUP */
function nameOf(stored) {
  const [table, ...rest] = stored.split("/");
  if (rest.length > 2 && rest[0] === "trigger") return { table, group: rest.slice(1, -1).join("/"), kind: "trigger" };
  if (rest.length > 2 && rest[0] === "kinesis") return { table, group: rest.slice(0, -1).join("/"), kind: "kinesis" };
  return { table, group: rest.join("/"), kind: "group" };
}

async function readRows() {
  const none = { rows: [], missing: [] };
  if (!cluster().tables.some(({ name }) => name === GROUPS_TABLE)) return none;
  const scan = () => listAll("Scan", { TableName: GROUPS_TABLE, ConsistentRead: true }, itemsOfPage);
  return unlessRefused(GROUPS_TABLE, scan).catch((error) => {
    if (!isError(error, "ResourceNotFoundException")) throw error;
    return none; // it is being created or deleted
  });
}

/** @returns {Promise<History["groups"]>} */
async function readLags() {
  const { metadata, node } = cluster();
  return /** @type {History} */ (await fromNode(metadata.leader ?? node, "console/history", { since: String(2 * now()) })).groups;
}

/** @param {string} what @param {PromiseSettledResult<unknown>} source */
const gapOf = (what, source) => (source.status === "rejected" ? [`Without ${what}: ${source.reason.message}`] : []);

/** Each source may fail, or be closed to the user; the list has what the others tell. @param {string} [only] a table */
async function readGroups(only) {
  /** @type {Promise<{Triggers: {TableName: string, TriggerName: string, Paused?: boolean}[]}>} */
  const listed = call("ListTriggers");
  const [rows, lags, triggers] = await Promise.allSettled([readRows(), readLags(), listed]);
  /** @type {Map<string, Group>} */
  const groups = new Map();
  /** @param {{table: string, group: string, kind: string}} name */
  const find = ({ table, group, kind }) => {
    const id = JSON.stringify([table, group, kind]);
    const found = groups.get(id) ?? { table, group, kind, rows: [] };
    groups.set(id, found);
    return found;
  };
  for (const item of rows.status === "fulfilled" ? rows.value.rows : []) {
    if (!item.group?.S?.includes("/")) continue;
    const group = find(nameOf(item.group.S));
    // Of the triggers that have had one name, the newest counts.
    if (item.group.S > (group.stored ?? "")) Object.assign(group, { stored: item.group.S, rows: [] });
    if (item.group.S === group.stored) group.rows.push(item);
  }
  for (const lag of lags.status === "fulfilled" ? lags.value : []) Object.assign(find(lag), lag);
  for (const one of triggers.status === "fulfilled" ? triggers.value.Triggers : []) {
    find({ table: one.TableName, group: one.TriggerName, kind: "trigger" }).paused = one.Paused;
  }
  if (rows.status === "rejected" && !groups.size) throw rows.reason;
  const isDeleted = (/** @type {Group} */ group) => rowOf(group, "generation")?.deletedAt && !rowOf(group, "start");
  const shown = [...groups.values()].filter((group) => group.table === (only ?? group.table) && !isDeleted(group));
  const missing = [
    ...(rows.status === "fulfilled" ? rows.value.missing : gapOf("members and errors", rows)),
    ...gapOf("the lag", lags),
    ...gapOf("the list of triggers", triggers),
  ];
  return { rows: shown.sort((a, b) => (b.seconds ?? 0) - (a.seconds ?? 0)), missing };
}

/** @param {Group} found @param {() => void} changed */
function groupCells(found, changed) {
  const { table, group, kind, rows, seconds, records } = found;
  const unknown = !found.stored; // a Scan leaves out the groups of streams that the user may not read
  const start = rowOf(found, "start");
  const members = rows.filter(({ row }) => row?.S?.startsWith("member/")).length;
  const counter = (/** @type {string} */ name) => count(unknown ? null : Number(start?.[name]?.N ?? 0));
  const age = now() / 1000 - Number(start?.problemAt?.N ?? 0);
  const problem =
    start?.problem?.S && h("span", { class: "message" }, h("bdi", {}, start.problem.S), muted(` ${duration(age)} ago`));
  return [
    button("Details", () => openGroup(found, changed), !found.stored),
    wrapping(h("bdi", {}, group)),
    found.paused ? badge("warn", `paused ${kind}`) : badge("plain", kind),
    wrapping(h("a", { href: href("streams", table) }, table)),
    count(unknown ? null : members),
    count(records),
    (seconds ?? 0) > LATE_SECONDS ? badge("warn", duration(seconds)) : duration(seconds),
    counter("failures"),
    counter("givenUp"),
    problem || muted(unknown ? "unknown" : "none"),
  ];
}

/** Those of one table, or of all. @param {AbortSignal} signal @param {string} [table] */
export function groupsCard(signal, table) {
  /** @type {PagedList<Group>} */
  const list = new PagedList({
    noun: "consumers",
    size: 10,
    headings: ["Consumer", "Name", "Kind", "Table", ">Members", ">Records behind", ">Lag", ">Failures", ">Given up", "Last error"],
    text: (/** @type {Group} */ group) => `${group.table} ${group.group}`,
    cells: (group) => groupCells(group, refresh),
    none: () =>
      empty(
        "No consumer groups or triggers",
        "To have the cluster send each change to a webhook:",
        apiCommand("stator", "trigger", "create", table ?? "TABLE", "--webhook", "URL"),
      ),
  });
  const refresh = list.follow(signal, 5000, () => readGroups(table));
  return list.card("Groups and triggers");
}
