import type { RunnerOptions } from "./index.js";

/** Gives each jest worker a server: `module.exports = { ...stator({ init: "tables" }) }`. */
export function stator(options?: RunnerOptions): {
  testEnvironment: string;
  testEnvironmentOptions: { stator: RunnerOptions };
  setupFiles?: string[];
};
