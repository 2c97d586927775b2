// Runs before each test file of a project with `scope: "project"`, so that a file in another environment cannot call AWS.
const { NO_SERVER, redirect } = require("./sdk_settings.js");

if (!Reflect.get(process, Symbol.for("stator.environment"))) redirect(process.env, NO_SERVER, {});
