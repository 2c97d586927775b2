// Runs in a vitest worker before each test file is imported. The plugin in vitest.js passes the options.
import { beforeEach } from "vitest";
import { prepareFile } from "./worker.js";

const { options, root } = JSON.parse(String(process.env.VITEST_STATOR));
const prepareTest = await prepareFile(options, root, process);

beforeEach(async ({ task }) => {
  await prepareTest(task.concurrent);
});
