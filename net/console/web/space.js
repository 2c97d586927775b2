// The card of the tables that take the most disk space.
/** @import {TableSpace} from "./types.js" */
import { cluster, onCluster } from "./cluster.js";
import { h, patch } from "./dom.js";
import { bytes } from "./format.js";
import { badge, card, muted, table } from "./widgets.js";

/** @param {TableSpace} space */
function spaceCells(space) {
  const parts = [space.item_bytes, space.index_bytes, space.stream_bytes, space.unarchived_bytes];
  const total = parts.reduce((sum, part) => sum + part);
  const limit = space.deleted ? null : space.limit_bytes;
  return [
    [space.table, space.deleted && muted(" deleted")],
    ...[total, ...parts].map((part) => bytes(part || null)),
    limit === null ? muted("none") : total > limit ? badge("warn", `Over ${bytes(limit)}`) : bytes(limit),
  ];
}

/** @param {AbortSignal} signal */
export function spaceCard(signal) {
  const body = h("div");
  const element = card("Largest users of space", body);
  onCluster(signal, () => {
    const rows = (cluster().space ?? []).map(spaceCells);
    element.hidden = !rows.length;
    patch(body, rows.length > 0 && table(["Table", ">Total", ">Items", ">Indexes", ">Stream", ">Unarchived", ">Limit"], rows));
  });
  return element;
}
