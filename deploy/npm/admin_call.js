// Requests to a server's admin routes.
const { once } = require("node:events");
const { request } = require("node:http"); // Tests often replace fetch().
const { text } = require("node:stream/consumers");

const ADMIN_TIMEOUT_MS = 600_000;

/**
 * Resolves to the unread response if its status is 200.
 * @param {string} method
 * @param {string} url
 * @param {Record<string, string>} [headers]
 * @param {object} [body]
 * @returns {Promise<import("node:http").IncomingMessage>}
 */
async function adminCall(method, url, headers, body) {
  // The global agent may use a proxy.
  const call = request(url, { method, agent: false, headers, timeout: ADMIN_TIMEOUT_MS });
  call.on("timeout", () => call.destroy(new Error(`no response after ${ADMIN_TIMEOUT_MS / 1000} s`)));
  call.on("error", () => {}); // After the head has arrived, the response reports errors.
  const [response] = await once(call.end(JSON.stringify(body)), "response");
  if (response.statusCode === 200) return response;
  const content = await text(response);
  throw new Error(content.startsWith("{") ? JSON.parse(content).message : content);
}

module.exports = { adminCall };
