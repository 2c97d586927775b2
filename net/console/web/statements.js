// The tab PartiQL: runs one statement. The last SELECT is kept in the page's address.
/** @import {Reader} from "./results.js" */
/** @import {Item, Page} from "./types.js" */
import { setViewParameters, viewParameters } from "./address.js";
import { h } from "./dom.js";
import { download } from "./download.js";
import { openItem } from "./item_editor.js";
import { FILTERED_CALLS_MAX, FILTERED_ITEMS, itemTable, PAGE_ITEMS, Results } from "./results.js";
import { call, isError } from "./server.js";
import { identifier } from "./values.js";
import { button, card, empty, failure, form, loading, muted, submitButton } from "./widgets.js";

/** @type {Map<string | undefined, string>} */
const OUTCOMES = new Map([
  ["INSERT", "Inserted 1 item"],
  ["UPDATE", "Updated 1 item"],
  ["DELETE", "Deleted the item, if it existed"],
]);

/** What the editor holds; it outlives the view. */
const draft = { table: "", text: "" };

/** @param {string} statement */
const verbOf = (statement) => /^\s*(\w+)/.exec(statement.replace(/--[^\n]*|\/\*[^]*?\*\//g, " "))?.[1].toUpperCase();

/**
 * Whether a statement from the address may run without the user. Anybody can send a link, so this does not use verbOf(): if that
 * ended a comment elsewhere than the server does, a write could pass for a SELECT.
 * @param {string} statement
 */
const surelyReads = (statement) => /^[ \n]*select[ \n]/i.test(statement);

/** Adds the remedy to the refusal of what SQL has and PartiQL lacks. @param {string} statement @param {unknown} error */
function explained(statement, error) {
  const words = statement.replace(/'[^']*'|"[^"]*"/g, " ");
  if (error instanceof Error && isError(error, "ValidationException") && /\blimit\s+\d|\bcount\s*\(/i.test(words))
    error.message += " (PartiQL has no LIMIT or COUNT. Results here come one page at a time; `stator sql` applies both.)";
  return error;
}

/** @param {string} Statement @param {number} [Limit] @returns {Reader} */
const reader = (Statement, Limit) => (previous) =>
  call("ExecuteStatement", { Statement, Limit, NextToken: previous?.NextToken }).catch((error) => {
    throw explained(Statement, error);
  });

/**
 * Reads on until a page of the console is full, because Limit counts the items that are read and not those that match. A token
 * cannot point into a response, so the surplus is kept for the next page.
 * @param {string} statement
 * @returns {Reader}
 */
const fullPages = (statement) => async (previous) => {
  const items = [...(previous?.surplus ?? [])];
  let page = previous;
  for (let calls = 0; calls <= FILTERED_CALLS_MAX && items.length < PAGE_ITEMS && (!page || page.NextToken); calls++) {
    page = await reader(statement, calls ? FILTERED_ITEMS : PAGE_ITEMS)(page);
    items.push(...(page.Items ?? []));
  }
  return { Items: items.slice(0, PAGE_ITEMS), surplus: items.slice(PAGE_ITEMS), NextToken: page?.NextToken };
};

/** @param {string} statement */
const noMatch = (statement) =>
  empty("No items match", /[=<>]\s*"/.test(statement) && "Double quotes name an attribute. Write text in single quotes.");

/** @param {string} name of the table that the first statement reads @param {string[]} keys */
export function statementEditor(name, keys) {
  const linked = viewParameters().get("statement");
  const sample = `SELECT * FROM ${identifier(name)}`;
  const results = new Results();
  const submit = submitButton("Run");
  const editor = h("textarea", { "aria-label": "Statement", spellcheck: "false", oninput: edited });
  let selected = ""; // the SELECT whose result is shown
  const save = button("Download…", () => download(name, reader(selected), keys), true);
  const draw = (/** @type {Item[]} */ items) => itemTable(items, keys, (item) => openItem(item));

  function edited() {
    Object.assign(draft, { table: name, text: editor.value });
    editor.rows = Math.min(Math.max(draft.text.split("\n").length + 1, 5), 20);
    editor.toggleAttribute("data-unsaved", !["", viewParameters().get("statement") ?? sample].includes(editor.value));
  }

  /** @param {string} statement */
  async function write(statement) {
    results.replace(loading());
    try {
      /** @type {Page} */
      const { Items: items = [] } = await call("ExecuteStatement", { Statement: statement });
      if (editor.value === statement) editor.removeAttribute("data-unsaved");
      results.replace(empty(OUTCOMES.get(verbOf(statement)) ?? "Done"), items.length > 0 && draw(items));
    } catch (error) {
      results.replace(failure(error));
    }
  }

  async function run() {
    if (submit.ariaDisabled) return; // a second keystroke must not repeat a write
    submit.ariaDisabled = "true";
    selected = verbOf(editor.value) === "SELECT" ? editor.value : "";
    save.disabled = !selected;
    setViewParameters(new URLSearchParams(selected ? { statement: selected } : {}));
    edited();
    if (!selected) await write(editor.value);
    else await results.show(fullPages(selected), (items) => (items.length ? draw(items) : noMatch(selected)));
    submit.ariaDisabled = null;
  }

  editor.value = linked ?? (draft.table === name ? draft.text : sample);
  edited();
  editor.addEventListener("keydown", (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) void run();
  });
  if (linked && surelyReads(editor.value)) void run();
  else if (linked) results.replace(empty("This statement came with the link, and has not run", "Read it before you run it."));
  const controls = form("editor", run, editor, h("div", {}, submit, muted("Ctrl+Enter")));
  return card("PartiQL", [controls, results.element], muted("One SELECT, INSERT, UPDATE or DELETE"), save);
}
