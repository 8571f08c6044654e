// Helpers that the parts of the page share. CMake joins all scripts into one, and drops their imports and exports.
/** @import { Period } from "./run.js" */

/** @typedef {Record<string, string | number>} Attributes */

/** @template {Element} E @param {E} made @param {Attributes} attributes @param {(Node | string)[]} children */
function filled(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value));
  made.append(...children);
  return made;
}

/** @param {string} tag @param {Attributes} attributes @param {...(Node | string)} children */
export function html(tag, attributes, ...children) {
  return filled(document.createElement(tag), attributes, children);
}

/** @param {string} tag @param {Attributes} attributes @param {...(Node | string)} children */
export function svg(tag, attributes, ...children) {
  return filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {() => void} action @param {...(Node | string)} children */
export function button(action, ...children) {
  const made = html("button", { type: "button" }, ...children);
  made.addEventListener("click", action);
  return made;
}

/** @param {number} microseconds */
export function durationText(microseconds) {
  return microseconds < 999_500 ? `${Math.round(microseconds / 1e3)} ms` : `${(microseconds / 1e6).toFixed(1)} s`;
}

/** @param {number} microseconds */
export function timeText(microseconds) {
  return `${(microseconds / 1e6).toFixed(3)} s`;
}

/** @param {string} text @param {number} pixels */
export function shortened(text, pixels) {
  const characters = [...text];
  const room = Math.floor(pixels / 7);
  return characters.length <= room ? text : `${characters.slice(0, Math.max(room - 1, 0)).join("")}…`;
}

/** @param {number} time @returns {(period: Period) => boolean} */
export function activeAt(time) {
  return (period) => period.from <= time && time < period.to;
}
