// Moves the page to the console of another node. Only the view goes along: the admin token and the user's key end with this page.
/** @import {ClusterNode} from "./types.js" */
import { cluster } from "./cluster.js";
import { hexHmac } from "./signature.js";

const PROOF_TIMEOUT_MS = 2000;

/** @param {string | undefined} address that a node advertises */
const webAddress = (address) => (address && /^https?:\/\//.test(address) && URL.canParse(address) ? new URL(address) : null);

/**
 * The node's admin port as this browser would reach it; empty if the page must not go there. Nodes on this node's machine are
 * reached by the same host name as this one, whatever they call themselves.
 * @param {ClusterNode} node
 */
export function adminOrigin(node) {
  const url = webAddress(node.admin);
  if (!url || (location.protocol === "https:" && url.protocol !== "https:")) return "";
  const own = webAddress(cluster().nodes.find(({ id }) => id === cluster().node)?.admin);
  if (url.hostname === own?.hostname) url.hostname = location.hostname;
  return url.origin === location.origin ? "" : url.origin;
}

export const otherNodes = () => cluster().nodes.filter((node) => node.id !== cluster().node && adminOrigin(node));

/**
 * Returns the node's origin once the server there has proved that it is this node (net/admin/member_proof.h). From the browser's
 * machine an advertised address may lead to any server, and the user would type the token into that server's page.
 * @param {ClusterNode} node
 */
async function provenOrigin(node) {
  const origin = adminOrigin(node);
  const nonce = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const proofOf = (/** @type {string} */ side) => hexHmac(`${cluster().cluster_id}/${node.id}`, `admin ${side} ${nonce}`);
  const response = await fetch(`${origin}/console/member-proof?nonce=${nonce}&proof=${proofOf("client")}`, {
    cache: "no-store",
    credentials: "omit",
    redirect: "error",
    signal: AbortSignal.timeout(PROOF_TIMEOUT_MS),
  });
  if ((await response.text()) !== proofOf("server")) throw new Error(`${origin} is not node ${node.id}.`);
  return origin;
}

/** Whether the page holds input or a result that is not in its address. */
export const hasWorkInProgress = () => document.querySelector("dialog[open], [data-unsaved]") !== null;

/** Opens the current view on the first other node that responds. Does nothing if none does. */
export async function moveToAnotherNode() {
  if (hasWorkInProgress()) return;
  const staying = otherNodes().filter((node) => node.phase !== "leaving");
  const origin = await Promise.any(staying.map(provenOrigin)).catch(() => "");
  if (origin && !hasWorkInProgress()) location.replace(`${origin}/console?from=${cluster().node}${location.hash}`);
}

/** Returns the node that the page has just left, if any, and takes it out of the address. */
export function takePreviousNode() {
  const node = /^\?from=(\d+)$/.exec(location.search)?.[1];
  if (node) history.replaceState(null, "", location.pathname + location.hash);
  return node;
}
