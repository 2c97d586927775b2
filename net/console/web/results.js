// Shows the answer to a scan, query or statement as a table, one page at a time.
/** @import {Content, Leaf} from "./dom.js" */
/** @import {Item, Page} from "./types.js" */
import { h, patch } from "./dom.js";
import { latency, plural } from "./format.js";
import { attribute, cell, columnsOf, literal, wholeKey } from "./values.js";
import { button, empty, failure, loading, muted, table } from "./widgets.js";

export const PAGE_ITEMS = 50;
// A filter may pass few items, so one page of the console reads up to ten of the API's.
export const FILTERED_ITEMS = 1000;
export const FILTERED_CALLS_MAX = 10;
const COLUMNS_MAX = 12;
const MIXED_COLUMNS_MIN = 5;
const MIXED_FILL_MAX = 0.7;

/** @typedef {(previous: Page | undefined) => Promise<Page>} Reader reads the page after `previous` */
/** @typedef {(item: Item, name: string, content: Leaf) => Leaf} Linker may put a link around the value of an attribute */

/** @param {Page} page */
export const hasMore = (page) => Boolean(page.LastEvaluatedKey ?? page.NextToken ?? page.surplus?.length);

/**
 * The columns that are shown unless the user chooses others: the keys, then the attributes that most items have.
 * @param {Item[]} items
 * @param {string[]} keys
 */
export function defaultColumns(items, keys) {
  const rank = (/** @type {string} */ name) => items.filter((item) => keys.includes(name) || attribute(item, name)).length;
  const ranked = columnsOf(items, keys).map((name) => ({ name, rank: rank(name) }));
  ranked.sort((a, b) => b.rank - a.rank);
  return ranked.slice(0, COLUMNS_MAX).map(({ name }) => name);
}

/**
 * @param {Item[]} items
 * @param {string[]} keys the first columns
 * @param {(item: Item) => void} open
 * @param {string[]} [chosen] the columns, if the user has chosen any
 * @param {Linker} [link]
 */
export function itemTable(items, keys, open, chosen = [], link = (_item, _name, content) => content) {
  const shown = chosen.length ? chosen : defaultColumns(items, keys);
  const others = chosen.length ? 0 : columnsOf(items, keys).length - shown.length;
  const rows = items.map((item) => [
    button("Open", () => open(item)),
    ...shown.map((name) => link(item, name, (keys.includes(name) ? wholeKey : cell)(attribute(item, name)))),
  ]);
  // The blank keeps a name that begins with ">" from being read as an alignment.
  return table(["Item", ...shown.map((name) => ` ${name}`), ...(others ? [`and ${plural(others, "other")}`] : [])], rows);
}

/** Whether the items differ so much that many cells would be empty. @param {Item[]} items @param {string[]} keys */
export function areMixed(items, keys) {
  const names = items.flatMap((item) => Object.keys(item)).filter((name) => !keys.includes(name));
  const columns = new Set(names).size;
  return columns >= MIXED_COLUMNS_MIN && names.length <= MIXED_FILL_MAX * columns * items.length;
}

/**
 * A group of rows for each partition key, in which each item shows its own attributes.
 * @param {Item[]} items in the order of a scan or a query, so equal partition keys are adjacent
 * @param {string[]} keys the partition key comes first
 * @param {(item: Item) => void} open
 * @param {Linker} link
 */
export function groupedItems(items, keys, open, link) {
  const [partitionKey, ...otherKeys] = new Set(keys);
  /** @param {Item} item */
  const ownAttributes = (item) => {
    const names = columnsOf([item], []).filter((name) => !keys.includes(name));
    const pairs = names
      .slice(0, COLUMNS_MAX)
      .map((name) => h("span", {}, h("bdi", { class: "muted" }, name), " ", link(item, name, cell(item[name]))));
    return h(
      "div",
      { class: "own-attributes" },
      pairs,
      names.length > COLUMNS_MAX && muted(`and ${plural(names.length - COLUMNS_MAX, "other")}`),
    );
  };
  const element = table(
    ["Item", ...otherKeys.map((name) => ` ${name}`), "Attributes"],
    items.map((item) => [
      button("Open", () => open(item)),
      ...otherKeys.map((name) => link(item, name, wholeKey(attribute(item, name)))),
      ownAttributes(item),
    ]),
  );
  element.querySelectorAll("tbody tr").forEach((row, at) => {
    const key = items[at][partitionKey];
    if (at > 0 && literal(items[at - 1][partitionKey]) === literal(key)) return;
    const heading = h(
      "th",
      { scope: "row", colspan: String(otherKeys.length + 2) },
      h("bdi", {}, partitionKey),
      " ",
      link(items[at], partitionKey, wholeKey(key)),
    );
    row.before(h("tr", { class: "item-group" }, heading));
  });
  return element;
}

export class Results {
  element = h("div", { class: "results" });
  /** Those of the page that is shown. @type {Item[]} */
  items = [];
  /** Reads the page that is shown again. */
  refresh = () => {};
  #latest = 0;

  /**
   * @param {Reader} read
   * @param {(items: Item[]) => Content} draw
   * @param {(Page | undefined)[]} [trail] where each page up to this one began
   */
  async show(read, draw, trail = [undefined]) {
    const turn = ++this.#latest;
    const begun = performance.now();
    this.refresh = () => void this.show(read, draw, trail);
    if (trail.length === 1) patch(this.element, loading());
    try {
      const { Items: items = [], ...end } = await read(trail.at(-1));
      if (turn !== this.#latest) return;
      this.items = items;
      const more = hasMore(end);
      const pages = (more || trail.length > 1) && [
        button("Previous", () => this.show(read, draw, trail.slice(0, -1)), trail.length === 1),
        button("Next", () => this.show(read, draw, [...trail, end]), !more),
      ];
      const scanned = end.ScannedCount && end.ScannedCount > items.length ? `; ${plural(end.ScannedCount, "item")} read` : "";
      const summary = `${plural(items.length, "item")}${pages ? ` on page ${trail.length}` : ""} in ${latency(performance.now() - begun)}${scanned}`;
      const body = !items.length && pages ? empty("No items on this page", more && "Later pages may have some.") : draw(items);
      patch(this.element, body, h("footer", {}, h("span", { class: "muted", role: "status" }, summary), pages));
    } catch (error) {
      if (turn === this.#latest) patch(this.element, failure(error));
    }
  }

  /** Shows something other than pages. @param {Content[]} content */
  replace(...content) {
    this.#latest++;
    patch(this.element, ...content);
  }
}
