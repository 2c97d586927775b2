// Line charts over time, drawn by Chart.js in the colours of the theme.
/** @import {Point} from "./history.js" */
import { h } from "./dom.js";
import { clock } from "./format.js";
import { card } from "./widgets.js";

const SPAN_MIN_MS = 60_000;

/** @param {string} name of a variable in console.css */
function colour(name) {
  // A canvas knows neither variables nor light-dark(), so an element resolves them.
  const probe = document.body.appendChild(h("span"));
  probe.style.color = `var(--${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/**
 * @param {AbortSignal} signal
 * @param {string} title
 * @param {(value: number) => string} format
 * @param {{label: string, key: keyof Point, colour: string}[]} series
 */
export function timeChart(signal, title, format, series) {
  const canvas = h("canvas", { role: "img", "aria-label": `${title}, over the last 15 minutes` });
  /** @type {import("chart.js").Chart<"line", {x: number, y: number | null}[]>} */
  const chart = new Chart(canvas, { type: "line", data: { datasets: [] }, options: { maintainAspectRatio: false } });
  /** @type {Point[]} */
  let shown = [];

  function draw(points = shown) {
    if (signal.aborted) return;
    shown = points;
    const max = points.at(-1)?.at ?? Date.now();
    const min = Math.min(points[0]?.at ?? max, max - SPAN_MIN_MS);
    const ticks = { color: colour("muted"), font: { size: 11, family: getComputedStyle(document.body).fontFamily } };
    const stepSize = [20, 30, 60, 120, 300].map((seconds) => 1000 * seconds).find((step) => (max - min) / step <= 4);
    chart.data.datasets = series.map((one) => {
      const line = colour(one.colour);
      const area = line.replace("rgb(", "rgba(").replace(")", ", 0.09)");
      const data = points.map((point) => ({ x: point.at, y: point[one.key] }));
      return { label: one.label, data, borderColor: line, backgroundColor: area, fill: true, borderWidth: 1.75, pointRadius: 0 };
    });
    chart.options = {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      scales: {
        x: {
          type: "linear",
          min,
          max,
          grid: { display: false, borderColor: colour("line") },
          ticks: { ...ticks, stepSize, includeBounds: false, maxRotation: 0, callback: (at) => clock(Number(at)) },
        },
        y: {
          beginAtZero: true,
          suggestedMax: 1,
          grid: { color: colour("line"), drawBorder: false, drawTicks: false },
          ticks: { ...ticks, padding: 8, maxTicksLimit: 5, callback: (value) => format(Number(value)) },
        },
      },
      plugins: {
        legend: { display: false },
        tooltip: {
          callbacks: {
            title: ([item]) => clock(item.parsed.x),
            label: (item) => `${item.dataset.label}: ${format(item.parsed.y)}`,
          },
        },
      },
    };
    chart.update();
  }

  addEventListener("theme", () => draw(), { signal });
  signal.addEventListener("abort", () => chart.destroy());
  const legend = series.map((one) => h("span", { class: `legend ${one.colour}` }, one.label));
  return { element: card(title, h("div", { class: "chart" }, canvas), legend), draw };
}
