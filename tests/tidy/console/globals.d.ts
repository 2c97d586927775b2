// Defined by chart.min.js, which index.html loads.
declare const Chart: typeof import("chart.js").Chart;
