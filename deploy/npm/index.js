// The public names of the package. index.d.ts documents them. The package is CommonJS, which is all that jest loads by default.
const { Server } = require("./server.js");
const { ServerError } = require("./server_error.js");
const { resetBefore, testServer } = require("./worker.js");

module.exports = { Server, ServerError, resetBefore, testServer };
