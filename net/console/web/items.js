// The tab Items: scans or queries a table as the page's address says, and leads to the dialogs for items, columns and downloads.
/** @import {Query} from "./item_query.js" */
/** @import {Linker} from "./results.js" */
/** @import {Item, Page, Table} from "./types.js" */
import { setViewParameters, viewParameters } from "./address.js";
import { formDialog } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { download } from "./download.js";
import { count } from "./format.js";
import { addItem, openItem } from "./item_editor.js";
import { fromParameters, notePaths, pageKeys, queryOfKey, requestOf, toParameters } from "./item_query.js";
import { queryForm } from "./query_form.js";
import {
  areMixed,
  defaultColumns,
  FILTERED_CALLS_MAX,
  FILTERED_ITEMS,
  groupedItems,
  itemTable,
  PAGE_ITEMS,
  Results,
} from "./results.js";
import { call } from "./server.js";
import { describeTable } from "./table_actions.js";
import { columnsOf, keyOf } from "./values.js";
import { button, card, empty, href, muted } from "./widgets.js";

/**
 * @param {Table} description
 * @param {Query} query
 * @param {Page | undefined} previous
 * @param {number} [Limit]
 * @returns {Promise<Page>}
 */
async function readOnce(description, query, previous, Limit) {
  // The user's own write has to be on the page that follows it. A global index cannot be read consistently.
  const ConsistentRead = !description.GlobalSecondaryIndexes?.some(({ IndexName }) => IndexName === query.index);
  const request = { ...requestOf(description, query), ConsistentRead, Limit, ExclusiveStartKey: previous?.LastEvaluatedKey };
  return call(query.keys.length ? "Query" : "Scan", request);
}

/** @param {Table} description @param {Query} query @param {Page | undefined} previous @returns {Promise<Page>} */
async function readPage(description, query, previous) {
  if (!query.filters.length) return readOnce(description, query, previous, PAGE_ITEMS);
  /** @type {Item[]} */
  const items = [];
  let [page, calls, ScannedCount] = [previous, 0, 0];
  do {
    page = await readOnce(description, query, page, FILTERED_ITEMS);
    items.push(...(page.Items ?? []));
    ScannedCount += page.ScannedCount ?? 0;
  } while (page.LastEvaluatedKey && items.length < PAGE_ITEMS && ++calls < FILTERED_CALLS_MAX);
  const end = items.length > PAGE_ITEMS ? keyOf(items[PAGE_ITEMS - 1], pageKeys(description, query.index)) : page.LastEvaluatedKey;
  return { Items: items.slice(0, PAGE_ITEMS), LastEvaluatedKey: end, ScannedCount };
}

/**
 * @param {string[]} names those to choose from
 * @param {string[]} shown
 * @param {(columns: string[]) => void} apply
 */
function chooseColumns(names, shown, apply) {
  const boxes = names.map((name) => h("input", { type: "checkbox", checked: shown.includes(name) }));
  const checkAll = (/** @type {boolean} */ checked) => () => boxes.forEach((box) => (box.checked = checked));
  formDialog(
    { title: "Choose columns", verb: "Show", run: async () => apply(names.filter((_, at) => boxes[at].checked)) },
    muted("These are the attributes of the items on this page. If you choose none, the columns follow the items again."),
    h(
      "div",
      { class: "checks" },
      boxes.map((box, at) => h("label", {}, box, h("bdi", {}, names[at]))),
    ),
    h("div", { class: "tools" }, button("All", checkAll(true)), button("None", checkAll(false))),
  );
}

/** `refresh` reads the page that is shown again. @param {Table} description */
export function itemBrowser(description) {
  let query = fromParameters(viewParameters());
  const results = new Results();
  const total = h("span", { class: "muted" });
  const showTotal = (/** @type {Table} */ { ItemCount }) =>
    patch(total, `Item count: about ${count(ItemCount)}. Leave the key empty to scan.`);
  const refresh = () => {
    results.refresh();
    describeTable(description.TableName).then(showTotal, () => {}); // The results show the error.
  };
  const target = { description, changed: refresh };
  const keys = () => pageKeys(description, query.index);
  /** @type {Map<string, string>} */
  const seenPaths = new Map();

  /** @type {Linker} */
  function linkKey(item, name, content) {
    const found = queryOfKey(description, query.index, item, name);
    if (!found) return content;
    const parameters = toParameters({ ...found, descending: false, filters: [], columns: query.columns });
    const title = `Query ${found.index ? `the index ${found.index}` : "the table"} for this key`;
    return h("a", { class: "key-link", href: `${href("tables", description.TableName)}?${parameters}`, title }, content);
  }

  /** @param {Item[]} items */
  function draw(items) {
    for (const item of items) notePaths(item, seenPaths);
    const open = (/** @type {Item} */ item) => openItem(item, target);
    if (!query.columns.length && keys().length > 1 && areMixed(items, keys())) return groupedItems(items, keys(), open, linkKey);
    if (items.length) return itemTable(items, keys(), open, query.columns, linkKey);
    if (query.filters.length) return empty("No items match the filter");
    return query.keys.length ? empty("No item has this key") : empty("No items");
  }

  /** @param {Partial<Query>} change */
  function update(change) {
    query = { ...query, ...change };
    setViewParameters(toParameters(query));
  }

  function columns() {
    const names = [...new Set([...columnsOf(results.items, keys()), ...query.columns])];
    chooseColumns(names, query.columns.length ? query.columns : defaultColumns(results.items, keys()), (chosen) => {
      update({ columns: chosen });
      refresh();
    });
  }

  const show = () => void results.show((previous) => readPage(description, query, previous), draw);
  const save = () => download(description.TableName, (previous) => readOnce(description, query, previous), keys(), query.columns);
  const controls = queryForm(description, query, seenPaths, (conditions) => {
    update(conditions);
    show();
  });
  show();
  showTotal(description);
  const tools = [button("Columns…", columns), button("Download…", save), button("Add item…", () => addItem(target))];
  const element = card("Items", [controls, results.element], total, h("div", { class: "tools" }, tools));
  return { element, refresh };
}
