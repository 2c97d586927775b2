// The verdict and the list of problems. The nodes find them (monitoring/problems.h); this page only merges their reports, by the
// same rule as `stator cluster status`.
/** @import {Problem} from "./types.js" */
import { cluster, fromNode, healthOf, isUp } from "./cluster.js";
import { addressed } from "./commands.js";
import { h } from "./dom.js";
import { plural, words } from "./format.js";
import { badge } from "./widgets.js";

const PEERS_INTERVAL_MS = 2000;
const PEERS_AT_ONCE = 8;
const SEVERITIES = ["critical", "warning", "info"];

/** What the other nodes reported last, or why they did not. @type {Map<number, Problem[] | Error>} */
const reports = new Map();
let nextRound = 0;

/** Some problems are known to one node only, such as a full disk or a failing trigger. */
async function askPeers() {
  if (performance.now() < nextRound) return;
  nextRound = Infinity;
  const waiting = cluster()
    .nodes.map((node) => node.id)
    .filter((id) => id !== cluster().node);
  const ask = async () => {
    for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) {
      try {
        if (!isUp(id)) reports.delete(id);
        else reports.set(id, /** @type {{problems: Problem[]}} */ (await fromNode(id, "problems")).problems);
      } catch (error) {
        reports.set(id, error instanceof Error ? error : new Error(String(error)));
      }
    }
  };
  await Promise.all(Array.from({ length: PEERS_AT_ONCE }, ask));
  nextRound = performance.now() + PEERS_INTERVAL_MS;
}

/** Each once, the worst first. What a node says of itself is preferred to what others say of it. */
function problems() {
  /** @type {Map<string, Problem>} */
  const merged = new Map();
  /** @param {number} node @param {Problem[]} reported */
  const add = (node, reported) => {
    for (const problem of reported) {
      const key = `${problem.kind} ${problem.subject}`;
      if (!merged.has(key) || problem.subject === `node ${node}`) merged.set(key, problem);
    }
  };
  add(cluster().node, cluster().problems ?? []);
  for (const [node, report] of reports) {
    if (isUp(node) && Array.isArray(report)) add(node, report);
  }
  return [...merged.values()].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

/** @param {Problem} problem */
const toneOf = ({ severity }) => (severity === "critical" ? "bad" : severity === "info" ? "info" : "warn");

/** The nodes that are up but could not be asked, each with the reason. */
const silentPeers = () =>
  [...reports].flatMap(([node, report]) => (isUp(node) && report instanceof Error ? [{ node, reason: report.message }] : []));

/** For the header, which calls it after every refresh of the cluster. */
export function verdict() {
  void askPeers();
  const all = problems();
  const silent = silentPeers().length;
  const unhealthy = all.filter(({ severity }) => severity !== "info");
  // A node that has not reported yet may know the only problem.
  const awaited = cluster().nodes.some(({ id }) => id !== cluster().node && isUp(id) && !reports.has(id));
  if (awaited && !unhealthy.length) return badge("info", "Checking");
  if (!all.length) return silent ? badge("info", `${plural(silent, "node")} not checked`) : badge("good", "Healthy");
  return badge(toneOf(all[0]), unhealthy.length ? plural(unhealthy.length, "problem") : plural(all.length, "notice"));
}

/** The items of the list of problems. Those with the same advice share an item. */
export function problemItems() {
  const all = problems();
  const items = [...new Set(all.map(({ advice }) => advice))].map((advice) => {
    const alike = all.filter((problem) => problem.advice === advice);
    const { runbook } = alike[0];
    const link = h("a", { href: `console/runbook.html#${runbook}`, target: "_blank" }, "Runbook");
    const adviceParts = advice.split("`").map((part, at) => (at % 2 ? h("code", {}, addressed(part)) : part));
    return h(
      "li",
      { class: toneOf(alike[0]) },
      alike.map(({ text, reason }) =>
        h("div", {}, h("bdi", {}, text.charAt(0).toUpperCase() + text.slice(1) + (reason ? `: ${reason}` : ""))),
      ),
      h("div", { class: "muted" }, adviceParts, " ", link),
    );
  });
  const silent = silentPeers().map(({ node, reason }) =>
    h("li", { class: "plain" }, `Problems that only node ${node} knows are missing here: ${reason}`),
  );
  return [...items, ...silent];
}

/** @param {number} node */
export const isRebuilding = (node) => problems().some(({ kind, subject }) => kind === "rebuilding" && subject === `node ${node}`);

/** A table is only as available as its partitions, whatever DescribeTable says. @param {string} name @param {string} status */
export function tableBadge(name, status) {
  const healths = (cluster().tables.find((table) => table.name === name)?.partitions ?? []).map(healthOf);
  const lost = status === "CREATING" ? 0 : healths.filter((health) => health === "unavailable").length;
  if (lost) return badge("bad", lost === healths.length ? "Unavailable" : "Partly unavailable");
  return badge(status === "ACTIVE" ? "good" : "warn", words(status));
}
