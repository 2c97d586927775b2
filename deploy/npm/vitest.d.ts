import type { RunnerOptions } from "./index.js";

/** Gives each vitest worker a server: `export default { plugins: [stator({ init: "tables" })] }`. */
export function stator(options?: RunnerOptions): { name: string };
