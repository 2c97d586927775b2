// `"preset": "stator"`, for a configuration in JSON. jest prescribes the name of this file.
module.exports = require("./jest.js").stator();
