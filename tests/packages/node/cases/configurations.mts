// The setups must fit the runners' own types.
import type { Config } from "jest";
import { stator as forJest } from "stator/jest";
import { stator as forVitest } from "stator/vitest";
import { defineConfig } from "vitest/config";

export const jest: Config = { ...forJest({ init: "tables", reset: "file" }), verbose: true };
export const vitest = defineConfig({ plugins: [forVitest({ args: ["--throttling", "on"] })] });
// @ts-expect-error: There is no such value.
forVitest({ reset: "never" });
