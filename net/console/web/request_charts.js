// The charts and tiles of requests, latency and errors, which the cluster, a node, a table and an operation all have.
/** @import {Selection, Step, Sum} from "./history.js" */
import { lineOf, timeChart } from "./charts.js";
import { h } from "./dom.js";
import { latency, rate } from "./format.js";
import { errorsOf, ratesOf, requestsOf } from "./history.js";
import { tile } from "./widgets.js";

const LATENCY = "Latency of successful requests";

/** The label, the member and the colour of each line. @type {Record<string, [string, keyof Sum, string][]>} */
const CHARTS = {
  "Requests a second": [
    ["reads", "reads", "blue"],
    ["writes", "writes", "teal"],
    ["other", "others", "violet"],
  ],
  [LATENCY]: [
    ["p99", "p99", "violet"],
    ["median", "p50", "blue"],
  ],
  "Errors a second": [
    ["server", "server_errors", "red"],
    ["throttled", "throttled", "gold"],
    ["client", "client_errors", "blue"],
  ],
};

/** @param {AbortSignal} signal @param {Selection} [select] */
export function requestCharts(signal, select) {
  const charts = Object.entries(CHARTS).map(([title, lines]) => ({
    lines,
    ...timeChart(signal, title, title === LATENCY ? latency : rate),
  }));
  return {
    element: h(
      "div",
      { class: "charts" },
      charts.map((one) => one.element),
    ),
    /** @param {Step[]} steps */
    draw(steps) {
      const rates = steps.map((step) => ratesOf(step, select));
      for (const { lines, draw } of charts) {
        draw(lines.map(([label, key, colour]) => lineOf(label, colour, steps, (_, at) => rates[at][key])));
      }
    },
  };
}

/** @param {Sum | null} last the rates of the last few seconds */
export function requestTiles(last) {
  return [
    tile("Requests a second", rate(last && requestsOf(last)), `${rate(last?.reads)} reads, ${rate(last?.writes)} writes`),
    tile("Latency, p99", latency(last?.p99), `median ${latency(last?.p50)}, without errors`),
    tile(
      "Errors a second",
      rate(last && errorsOf(last)),
      `${rate(last?.server_errors)} by the server`,
      last?.server_errors ? "bad" : "plain",
    ),
  ];
}
