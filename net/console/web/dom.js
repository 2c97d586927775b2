// Builds and updates elements. Strings only ever become text nodes or values of attributes, so users' text cannot become markup.

/**
 * @typedef {Node | string | false | null | undefined} Leaf
 * @typedef {Leaf | Leaf[] | (Leaf | Leaf[])[]} Content
 * @typedef {{[name: string]: string | boolean | undefined | ((event: Event) => void)}} Attributes
 */

/** @param {Content[]} content */
function nodesOf(content) {
  return content.flat(2).flatMap((one) => (!one ? [] : typeof one === "string" ? document.createTextNode(one) : one));
}

/**
 * An element. A function among the attributes is a handler, as in `{onclick}`.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {Content[]} content
 */
export function h(tag, attributes = {}, ...content) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") Reflect.set(element, name, value);
    else if (typeof value === "string" || value) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...nodesOf(content));
  return element;
}

/** @param {Node} parent @param {Node[]} wanted */
function patchChildren(parent, wanted) {
  const present = [...parent.childNodes];
  present.slice(wanted.length).forEach((node) => node.remove());
  wanted.forEach((node, at) => {
    const old = present[at];
    if (!old) {
      parent.appendChild(node);
    } else if (old.nodeName !== node.nodeName) {
      old.replaceWith(node);
    } else if (old instanceof HTMLElement && node instanceof HTMLElement) {
      for (const name of old.getAttributeNames()) if (!node.hasAttribute(name)) old.removeAttribute(name);
      for (const { name, value } of node.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      old.onclick = node.onclick;
      patchChildren(old, [...node.childNodes]);
    } else if (old.nodeValue !== node.nodeValue) {
      old.nodeValue = node.nodeValue;
    }
  });
}

/**
 * Makes `parent` hold `content`, changing only what differs, so that focus, selection and scrolling survive a refresh. Of handlers
 * it carries over `onclick` alone: forms, and elements that the caller keeps, belong outside of what is patched.
 * @param {HTMLElement} parent
 * @param {Content[]} content
 */
export function patch(parent, ...content) {
  patchChildren(parent, nodesOf(content));
}

/** An element of index.html. @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}
