// The page of one node: its processor, memory and disk, the requests that it answered, its events and its replicas.
/** @import {ClusterNode} from "./types.js" */
import { lineOf, timeChart } from "./charts.js";
import { cluster, leaderOf, onCluster } from "./cluster.js";
import { nodeState, partitionsCard } from "./cluster_view.js";
import { h, patch } from "./dom.js";
import { eventsCard } from "./events.js";
import { bytes, count, date, percent, UNKNOWN } from "./format.js";
import { current, followHistories, histories, steps } from "./history.js";
import { requestCharts, requestTiles } from "./request_charts.js";
import { session } from "./server.js";
import { card, consoleLink, empty, facts, href, muted, tile } from "./widgets.js";

const RESOURCES = /** @type {const} */ ([
  { title: "Processor", label: "of one core", key: "cores", format: percent },
  { title: "Memory", label: "resident", key: "memory_bytes", format: bytes },
  { title: "Disk", label: "free", key: "disk_free_bytes", format: bytes },
]);

/** @param {number} node */
function resourceTiles(node) {
  const history = histories.get(node);
  const disk = history?.disk_size_bytes;
  return [
    tile("Processor", percent(history?.samples.at(-1)?.cores), "of one core"),
    tile("Memory", bytes(history?.memory_bytes), "resident"),
    session.server?.in_memory
      ? tile("Data", "In memory", "gone with this process")
      : tile("Disk free", bytes(history?.disk_free_bytes || null), `of ${bytes(disk || null)}`),
  ];
}

/** @param {ClusterNode} node */
function nodeFacts(node) {
  const { metadata, node: own, tables } = cluster();
  const held = tables.flatMap((table) => table.partitions).filter(({ replicas }) => replicas.includes(node.id));
  const led = held.filter((partition) => leaderOf(partition) === node.id);
  const role = node.metadata_voter === false ? "follower without a vote" : "voter";
  return facts([
    ["Zone", node.zone || muted("none")],
    ["Endpoint", node.endpoint || muted("this process")],
    ["Console", node.id === own ? "this one" : consoleLink(node.admin, node.admin) || UNKNOWN],
    ["Version", node.build ?? node.version ?? session.server?.version],
    ["Started", date(node.connected ? histories.get(node.id)?.started : null)],
    ["Replicas", `${count(held.length)}, of which it leads ${count(led.length)}`],
    ["Metadata", node.connected && metadata.leader === node.id ? "leader" : role],
  ]);
}

/** @param {HTMLElement} root @param {AbortSignal} signal @param {string} name */
export function showNode(root, signal, name) {
  const id = Number(name);
  const find = () => cluster().nodes.find((node) => node.id === id);
  if (!find()) return root.append(empty("The cluster has no such node", h("a", { href: href("cluster") }, "Show the cluster")));
  const state = h("span");
  const tiles = h("div", { class: "tiles" });
  const note = h("p", { class: "muted note" });
  const details = h("div", { class: "padded" });
  const requests = requestCharts(signal);
  const charted = RESOURCES.filter(({ key }) => key !== "disk_free_bytes" || !session.server?.in_memory);
  const resources = charted.map((one) => ({ ...one, ...timeChart(signal, one.title, one.format) }));
  root.append(
    h("h1", {}, h("a", { href: href("cluster") }, "Cluster"), muted(" / "), `Node ${id} `, state),
    tiles,
    h(
      "div",
      { class: "charts" },
      resources.map((one) => one.element),
    ),
    requests.element,
    note,
    h("div", { class: "halves" }, card("Details", details), eventsCard(signal, id)),
    partitionsCard(signal, (_, partition) => partition.replicas.includes(id), "Replicas"),
  );

  const show = () => {
    const node = find();
    patch(state, node ? nodeState(node) : muted("has left the cluster"));
    tiles.hidden = !node?.connected;
    patch(tiles, resourceTiles(id), requestTiles(current(id)));
    patch(details, node && nodeFacts(node));
  };
  onCluster(signal, show);
  followHistories(signal, (gaps) => {
    const all = steps(id);
    requests.draw(all);
    for (const { label, key, draw } of resources) {
      const line = lineOf(label, "blue", all, (step) => {
        const values = step.nodes.flat().flatMap((sample) => sample[key] ?? []);
        return values.length ? values.reduce((sum, value) => sum + value) / values.length : null;
      });
      draw([line]);
    }
    patch(note, gaps);
    show();
  });
}
