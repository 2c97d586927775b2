// The dialogs that change something: a form that shows why its action failed, a confirmation that asks for a name, their inputs,
// and the notice of success.
/** @import {Attributes, Content} from "./dom.js" */
import { byId, h, patch } from "./dom.js";
import { button, dialog, failure, field, form } from "./widgets.js";

const NOTICE_MS = 5000;

/**
 * @typedef {object} Action
 * @property {string} title
 * @property {string} verb the text of the button that submits
 * @property {(signal: AbortSignal) => Promise<unknown>} run makes the change; `signal` aborts when the dialog is closed
 * @property {boolean} [danger] the action destroys something
 * @property {boolean} [wide]
 */

/**
 * Opens a form. It closes when `run` succeeds. If `run` throws, the form stays open with the error and with the user's input.
 * @param {Action} action
 * @param {Content[]} content
 */
export function formDialog({ title, verb, run, danger, wide }, ...content) {
  const closed = new AbortController();
  const error = h("div", { class: "note" });
  const submit = h("button", { type: "submit", class: danger ? "primary danger" : "primary" }, verb);

  async function attempt() {
    if (submit.ariaDisabled) return; // a second click must not repeat a write
    submit.ariaDisabled = "true";
    patch(error);
    try {
      await run(closed.signal);
      element.close();
    } catch (cause) {
      // Closing the dialog does not take back a request, so its failure must still be shown.
      if (!element.open && cause !== closed.signal.reason) notify(`${title}: ${cause instanceof Error ? cause.message : cause}`);
      patch(error, failure(cause));
      error.scrollIntoView({ block: "nearest" });
    }
    submit.ariaDisabled = null;
  }

  function stopForGood() {
    closed.abort(new Error("The server has been restarted or replaced. Copy what you need, cancel, and begin again."));
    submit.disabled = true;
    patch(error, failure(closed.signal.reason));
  }
  addEventListener("server-replaced", stopForGood, { signal: closed.signal });

  const cancel = button("Cancel", () => element.close());
  const element = dialog(
    title,
    form("", attempt, h("div", { class: "fields" }, ...content, error), h("footer", {}, cancel, submit)),
  );
  element.classList.add("action", ...(wide ? ["wide"] : []));
  element.querySelector("header button")?.remove(); // Cancel takes its place
  let edited = false;
  element.addEventListener("input", ({ target }) => (edited ||= target instanceof HTMLTextAreaElement));
  element.addEventListener("cancel", (event) => {
    if (!edited) return;
    event.preventDefault();
    patch(error, failure(new Error(`Your changes are not saved. Choose ${verb} to keep them, or Cancel to discard them.`)));
  });
  element.addEventListener("close", () => closed.abort());
  /** @type {HTMLElement} */ (element.querySelector("input, select, textarea") ?? cancel).focus();
  return element;
}

/**
 * Opens the form of a destructive action, which runs only after the user has typed `name`.
 * @param {Action & {name: string}} action
 * @param {Content[]} content says what will be lost
 */
export function confirmByName({ name, run, ...action }, ...content) {
  const typed = textInput({ required: true });
  /** @param {AbortSignal} signal */
  const confirmed = async (signal) => {
    if (typed.value !== name) throw new Error(`The name does not match. Type ${name} to confirm.`);
    await run(signal);
  };
  return formDialog({ ...action, danger: true, run: confirmed }, ...content, field(`Type ${name} to confirm`, typed));
}

/** A list to choose from. @param {[string, string][]} options each a value and its text @param {string} [chosen] a value */
export function select(options, chosen) {
  return h(
    "select",
    {},
    options.map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
  );
}

/** For names and values, which the browser must not correct. @param {Attributes} attributes */
export const textInput = (attributes) =>
  h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes });

/** For the name of a table, an index or a backup. @param {string} [value] */
export const nameInput = (value) =>
  textInput({
    value,
    required: true,
    pattern: "[\\w.\\-]{3,255}",
    title: "3 to 255 letters, digits, dots, hyphens or underscores",
  });

/** A button that leads to a destructive action. @param {string} text @param {() => void} onclick */
export const dangerButton = (text, onclick) => h("button", { type: "button", class: "danger", onclick }, text);

/** Says for a few seconds what an action has done. @param {string} text */
export function notify(text) {
  const notice = h("div", {}, text);
  byId("notice").replaceChildren(notice);
  setTimeout(() => notice.remove(), NOTICE_MS);
}
