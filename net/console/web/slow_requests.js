// The list of recent slow and failed requests of all nodes, with where each spent its time.
import { fromAllNodes, fromNode, silentNotes } from "./cluster.js";
import { h } from "./dom.js";
import { date, latency } from "./format.js";
import { badge, card, empty, muted, nodeLink, PagedList, wrapping } from "./widgets.js";

const SCOPE = "Failed conditions count as errors in the charts, but are not listed here. A node forgets its list when it restarts.";

/**
 * @typedef {{node: number, number: number, time_ms: number, id: string, operation: string, table: string, user: string,
 *   error: string, cause: string, status: number, total_us: number, queue_us: number, forwarding_us: number,
 *   replication_us: number, disk_us: number, injected_us?: number, message?: string,
 *   reason?: string, invocation_id?: string, amzn_trace_id?: string, traceparent?: string,
 *   index?: string, read_items?: number, returned_items?: number,
 *   client?: string, partition?: number, served_by?: number, fields?: {name: string, text: string}[]}} RequestRecord
 */

/** Only a server with --dev records more than the reason. @param {RequestRecord} one */
const detailsOf = (one) =>
  [
    one.message || one.reason,
    ...(one.fields ?? []).map(({ name, text }) => `${name}: ${text}`),
    one.injected_us ? `Delay from stator fault: ${latency(one.injected_us / 1000)}` : "",
  ].filter(Boolean);

/** A trace's id is found in X-Ray's and in OpenTelemetry's form, whichever header was sent. @param {RequestRecord} one */
const idsOf = (one) => [
  one.id,
  one.invocation_id,
  one.amzn_trace_id,
  one.amzn_trace_id?.replaceAll("-", ""),
  one.traceparent,
  one.traceparent?.replace(/^..-(.{8})/, "Root=1-$1-"),
];

/** @param {RequestRecord} one */
const pathOf = (one) =>
  [
    one.client && `from ${one.client}`,
    one.partition !== undefined && `to partition ${one.partition}`,
    one.served_by && `on node ${one.served_by}`,
  ]
    .filter(Boolean)
    .join(" ");

/** @param {RequestRecord} one */
const readsOf = (one) =>
  [one.index && `index ${one.index}`, one.read_items !== undefined && `${one.read_items} read, ${one.returned_items} returned`]
    .filter(Boolean)
    .join(": ");

/** @param {RequestRecord} one */
const cellsOf = (one) => [
  date(one.time_ms / 1000),
  nodeLink(one.node),
  [
    wrapping(`${one.operation} ${one.table}`),
    [readsOf(one), one.id, one.user, pathOf(one)].map((text) => text && h("code", { class: "arn" }, text)),
  ],
  [
    one.error ? badge(one.status >= 500 ? "bad" : "warn", one.error) : muted("none"),
    one.cause && muted(` ${one.cause}`),
    detailsOf(one).map((text) => h("code", { class: "arn" }, text)),
  ],
  ...[one.total_us, one.queue_us, one.forwarding_us, one.replication_us, one.disk_us].map((micros) => latency(micros / 1000)),
];

/** An empty name stands for all. @param {AbortSignal} signal @param {string} table @param {string} operation */
export function slowRequests(signal, table, operation) {
  /** @type {PagedList<RequestRecord>} */
  const list = new PagedList({
    noun: "requests",
    size: 10,
    headings: ["Time", "Node", "Request", "Error", ">Total", ">Queue", ">Forwarding", ">Replication", ">Disk"],
    text: (one) =>
      [idsOf(one), one.operation, one.table, readsOf(one), one.user, one.error, one.cause, pathOf(one), detailsOf(one)]
        .flat()
        .join(" "),
    cells: cellsOf,
    none: () => empty("No slow or failed requests"),
  });
  list.follow(signal, 3000, async () => {
    /** @type {(node: number) => Promise<{requests: RequestRecord[]}>} */
    const ask = (node) => fromNode(node, "requests");
    const { answers, silent } = await fromAllNodes(ask);
    const rows = [...answers.values()]
      .flatMap(({ requests }) => requests)
      .filter((one) => (!table || one.table.split(",").includes(table)) && (!operation || one.operation === operation))
      .sort((a, b) => b.time_ms - a.time_ms || b.number - a.number);
    return { rows, missing: silentNotes(silent) };
  });
  return card("Slow and failed requests", [list.element, h("footer", {}, muted(SCOPE))], list.search);
}
