// The requests of the last 15 minutes: collects the samples of all nodes and adds them up.
/** @import {History, Sample} from "./types.js" */
import { fromAllNodes, fromNode } from "./cluster.js";
import { now, session } from "./server.js";

const KEPT_MS = 15 * 60_000;
const COUNTERS = /** @type {const} */ (["reads", "writes", "others", "client_errors", "server_errors", "throttled"]);

/**
 * Rates a second, and latencies in milliseconds.
 * @typedef {Record<typeof COUNTERS[number], number> & {at: number, p50: number | null, p99: number | null}} Point
 */

/** By node. What a node has told stays when it dies. @type {Map<number, History>} */
export const histories = new Map();
/** The last sample that all nodes which answer have taken. */
let completeUntil = 0;

const interval = () => session.server?.interval ?? 1;

/** Nodes sample at the same moments, give or take their clocks and their load. @param {Sample} sample */
const slotOf = (sample) => Math.round(sample.at / interval()) * interval();

/** Returns the nodes that did not answer. */
export async function refreshHistories() {
  const { answers, silent } = await fromAllNodes(async (node) => {
    const known = histories.get(node)?.samples ?? [];
    const last = known.at(-1)?.at ?? 0;
    /** @type {History} */
    const history = await fromNode(node, "console/history", { since: String(last) });
    histories.set(node, { ...history, samples: known.concat(history.samples) });
  });
  for (const history of histories.values()) history.samples = history.samples.filter(({ at }) => at > now() - KEPT_MS);
  const newest = [...answers.keys()].flatMap((node) => histories.get(node)?.samples.slice(-1).map(slotOf) ?? []);
  completeUntil = newest.length ? Math.max(Math.min(...newest), Math.max(...newest) - 2 * interval()) : 0;
  return silent;
}

/** Interpolates within a bucket, as Prometheus does. @param {number[]} buckets @param {number} share */
function quantile(buckets, share) {
  const bounds = [...histories.values()].find((history) => history.bounds.length)?.bounds ?? [];
  let rank = share * buckets.reduce((sum, requests) => sum + requests, 0);
  for (const [at, requests] of buckets.entries()) {
    if (requests > 0 && rank <= requests) {
      const lower = bounds[at - 1] ?? 0;
      return 1000 * (lower + (((bounds[at] ?? lower) - lower) * rank) / requests);
    }
    rank -= requests;
  }
  return null;
}

/** @param {number} at @param {Sample[][]} nodes the samples of each node @returns {Point} */
function pointOf(at, nodes) {
  const rates = { reads: 0, writes: 0, others: 0, client_errors: 0, server_errors: 0, throttled: 0 };
  /** @type {number[]} */
  const buckets = [];
  for (const samples of nodes) {
    const seconds =
      Math.max(
        samples.reduce((sum, sample) => sum + sample.duration, 0),
        interval(),
      ) / 1000;
    for (const sample of samples) {
      for (const counter of COUNTERS) rates[counter] += sample[counter] / seconds;
      sample.latency.forEach((requests, bucket) => (buckets[bucket] = (buckets[bucket] ?? 0) + requests));
    }
  }
  return { at, ...rates, p50: quantile(buckets, 0.5), p99: quantile(buckets, 0.99) };
}

/** The last few seconds of one node, or of all; null if there is no sample. @param {number} [node] */
export function current(node) {
  const isRecent = (/** @type {Sample} */ sample) => slotOf(sample) > completeUntil - 3 * interval();
  const nodes = [...histories].filter(([id]) => id === (node ?? id)).map(([, { samples }]) => samples.filter(isRecent));
  return nodes.some((samples) => samples.length) ? pointOf(completeUntil, nodes) : null;
}

/** All that is known, in about 150 points at most. */
export function points() {
  const all = [...histories.values()].map(({ samples }) => samples.filter((sample) => slotOf(sample) <= completeUntil));
  const first = Math.min(...all.flatMap((samples) => samples.slice(0, 1).map(slotOf)));
  const step = Math.max(Math.ceil((completeUntil - first) / interval() / 150), 1) * interval();
  /** @type {Map<number, Sample[][]>} */
  const steps = new Map();
  all.forEach((samples, node) => {
    for (const sample of samples) {
      const at = Math.min(Math.ceil(slotOf(sample) / step) * step, completeUntil);
      const nodes = steps.get(at) ?? all.map(() => /** @type {Sample[]} */ ([]));
      nodes[node].push(sample);
      steps.set(at, nodes);
    }
  });
  return [...steps].sort(([a], [b]) => a - b).map(([at, nodes]) => pointOf(at, nodes));
}

/** @param {Point} point */
export const errorsOf = (point) => point.client_errors + point.server_errors + point.throttled;

/** @param {Point} point */
export const requestsOf = (point) => point.reads + point.writes + point.others + errorsOf(point);
