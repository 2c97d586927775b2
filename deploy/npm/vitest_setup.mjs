// Runs in a vitest worker before each test file is imported. The plugin in vitest.js passes the options.
import { beforeEach } from "vitest";
import { prepareFile } from "./worker.js";

const { options, root } = JSON.parse(String(process.env.VITEST_STATOR));
const file = await prepareFile(options, [root], process);

beforeEach(async ({ task }) => {
  // Adjacent concurrent suites run together too, so the group is the parent of the outermost one.
  let group = task.suite;
  for (let suite = task.suite; suite; suite = suite.suite) if (suite.concurrent) group = suite.suite;
  await file.beforeTest(task.concurrent ? (group ?? task.file) : undefined);
  return () => file.afterTest(task.name, task.result?.state === "fail");
});
