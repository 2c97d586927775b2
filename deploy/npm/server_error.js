// The one type of error that the package throws for a server.
class ServerError extends Error {
  name = "ServerError";
}

module.exports = { ServerError };
