// The dialogs that show, add, copy, edit and delete an item.
/** @import {Format} from "./item_json.js" */
/** @import {Change} from "./item_writes.js" */
/** @import {Item, Table} from "./types.js" */
import { dangerButton, formDialog, notify, select } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { needsTypes, parseItem, printItem } from "./item_json.js";
import { addRequest, changesBetween, deleteRequest, editRequest, merged, valueAt } from "./item_writes.js";
import { call, CallError, isError } from "./server.js";
import { similarItems } from "./similar_items.js";
import { describeTable, hasEventualReplicas } from "./table_actions.js";
import { attribute, cell, differences, keyNames, keyOf, typeOf } from "./values.js";
import { button, dialog, failure, field, muted, table } from "./widgets.js";

const CONDITION_FAILED = "ConditionalCheckFailedException";

/** @typedef {{description: Table, changed: () => void}} Target the table, and what to call after a write */

/**
 * The whole item as it is now: a row may be old, or come from an index that has only a part.
 * @param {Table} description
 * @param {Item} item
 */
async function readCurrent({ TableName, KeySchema }, item) {
  /** @type {{Item?: Item}} */
  const answer = await call("GetItem", { TableName, Key: keyOf(item, keyNames(KeySchema)), ConsistentRead: true });
  if (!answer.Item) throw new CallError("The item is gone", "Another client has deleted it. Nothing was written.");
  return answer.Item;
}

/** A text area with an item in the format that the user chooses. @param {Item} item @param {string[]} keys */
function jsonEditor(item, keys) {
  /** @type {Format} */
  let format = "plain";
  const text = h("textarea", { "aria-label": "Item as JSON", spellcheck: "false", autocapitalize: "off" });
  const problem = h("div", { class: "note" });
  const formats = select([
    ["plain", "Plain JSON"],
    ["typed", "DynamoDB JSON (sets, binary values)"],
  ]);
  const read = () => parseItem(text.value, format);

  /** @param {Item} shown @param {Format} wanted */
  function show(shown, wanted = needsTypes({ M: shown }) ? "typed" : format) {
    text.value = printItem(shown, wanted, keys);
    text.rows = Math.min(Math.max(text.value.split("\n").length + 2, 10), 22);
    formats.value = format = wanted;
  }

  formats.onchange = () => {
    try {
      show(read(), /** @type {Format} */ (formats.value));
      patch(problem);
    } catch (error) {
      formats.value = format;
      patch(problem, failure(error));
    }
  };
  text.oninput = () => patch(problem);
  show(item);
  return { content: [text, field("Format", formats), problem], read, show };
}

/** @param {Target} target @param {Item} [model] the item to copy */
export function addItem({ description, changed }, model) {
  const keys = keyNames(description.KeySchema);
  const types = keys.map((name) => typeOf(description, name));
  const blank = Object.fromEntries(keys.map((name, at) => [name, { [types[at]]: types[at] === "N" ? "0" : "" }]));
  const editor = jsonEditor(model ?? blank, keys);

  async function run() {
    const item = editor.read();
    keys.forEach((name, at) => {
      if (!Object.values(attribute(item, name) ?? {})[0])
        throw new Error(`The key attribute ${name} (${types[at]}) needs a value.`);
    });
    // The table may have been created again with another key since the page was opened.
    const current = await describeTable(description.TableName);
    await call("PutItem", addRequest(current, item)).catch((error) => {
      if (!isError(error, CONDITION_FAILED)) throw error;
      throw new CallError("The key is in use", "An item with this key exists, and was not replaced. Choose another key.");
    });
    notify("The item was added.");
    changed();
  }

  const title = model ? "Copy item" : "Add item";
  formDialog({ title, verb: "Add", run, wide: true }, model && muted("Give the copy a key of its own."), editor.content);
}

/** @param {Change[]} changes the user's @param {Item} current */
function conflictTable(changes, current) {
  const rows = changes.flatMap(({ path, before, after }) => {
    const now = valueAt(current, path);
    const same = !differences(before && { value: before }, now && { value: now }).length;
    return same ? [] : [[path.join("."), ...[before, now, after].map((value) => cell(value) ?? muted("absent"))]];
  });
  return rows.length > 0 && table(["Attribute", "When opened", "Now", "Yours"], rows);
}

/** @param {Target} target @param {Item} original */
function editItem({ description, changed }, original) {
  const keys = keyNames(description.KeySchema);
  const editor = jsonEditor(original, keys);
  const conflict = h("div", { class: "note conflict" });

  /** Replacing the other client's values takes a decision of the user, not just a second Save. @param {Item} current */
  function keepChanges(current) {
    try {
      editor.show(merged(original, editor.read(), current));
    } catch (error) {
      return conflict.append(failure(error));
    }
    original = current;
    patch(conflict, muted("This is the current item with your changes. Check it, then save."));
  }

  async function run() {
    patch(conflict);
    const changes = changesBetween(original, editor.read());
    const key = changes.find(({ path }) => keys.includes(path[0]));
    if (key) throw new Error(`The key attribute ${key.path[0]} cannot be changed. Copy the item, then delete the original.`);
    if (!changes.length) return notify("Nothing was changed.");
    await call("UpdateItem", editRequest(description, original, changes)).catch(async (error) => {
      if (!isError(error, CONDITION_FAILED)) throw error;
      const current = await readCurrent(description, original);
      const keep = button("Apply my changes to the current item", () => keepChanges(current));
      patch(conflict, conflictTable(changes, current), keep);
      throw new CallError("Not saved", "Another client has changed the same attributes since you opened the item.");
    });
    notify("The item was saved.");
    changed();
  }

  const hint = muted(
    hasEventualReplicas(description)
      ? "This is a global table. Saving replaces the whole item in the other regions, and undoes writes that have not arrived here."
      : "Only what you change is written, and only if nobody else has changed it meanwhile.",
  );
  formDialog({ title: "Edit item", verb: "Save", run, wide: true }, hint, editor.content, conflict);
}

/** @param {Item} item @param {Table} [description] Its keys come first. */
function itemText(item, description) {
  const keys = keyNames(description?.KeySchema ?? []);
  return h("pre", { tabindex: "0" }, printItem(item, needsTypes({ M: item }) ? "typed" : "plain", keys));
}

/** @param {Target} target @param {Item} item */
function deleteItem({ description, changed }, item) {
  const outdated = new CallError("Not deleted", "Another client has changed the item meanwhile. Open it again to see how.");

  async function run() {
    if (differences(item, await readCurrent(description, item)).length) throw outdated;
    await call("DeleteItem", deleteRequest(description, item)).catch((error) => {
      throw isError(error, CONDITION_FAILED) ? outdated : error;
    });
    notify("The item was deleted.");
    changed();
  }

  formDialog({ title: "Delete item", verb: "Delete", danger: true, run }, itemText(item, description));
}

/** @param {Target} target @param {Item} item */
function findSimilar(target, item) {
  similarItems(target.description, item, (found) => openItem(found, target));
}

/** @param {Item} item @param {Target} [target] without it, the item is only shown, as a statement's result is */
export function openItem(item, target) {
  if (!target) return void dialog("Item", itemText(item));
  const problem = h("div", { class: "note item-problem" });
  /** @param {(target: Target, current: Item) => void} next */
  const open = (next) => async () => {
    try {
      const current = await readCurrent(target.description, item);
      if (!element.open) return;
      element.close();
      next(target, current);
    } catch (error) {
      patch(problem, failure(error));
    }
  };
  const actions = [dangerButton("Delete…", open(deleteItem)), button("Copy…", open(addItem)), button("Edit…", open(editItem))];
  if (target.description.VectorIndexes?.length) actions.splice(1, 0, button("Find similar…", open(findSimilar)));
  const element = dialog("Item", itemText(item, target.description), problem, h("footer", {}, actions));
}
