// One message: what it waited for, and a sequence diagram of its path.
import { button, durationText, html, svg, timeText } from "./elements.js";
/** @import { Hop, Message } from "./run.js" */

const notableGap = 250_000;

/** @param {Message} message */
function outcomeText({ sender, shard, state, sent, wait, delivery, isDelivered }) {
  const outcome = {
    accepted: `was accepted after ${durationText(wait)}, and ${isDelivered ? `delivered after ${durationText(delivery)}` : "not delivered"}`,
    refused: `was refused after ${durationText(wait)}`,
    waiting: `still had no response after ${durationText(wait)}`,
    abandoned: `was lost by its device after ${durationText(wait)}, before any response`,
  }[state];
  return `A message of ${sender} in shard ${shard}, written at ${timeText(sent)}, ${outcome}.`;
}

/** @param {string[]} actors @param {Hop} [hop] */
function lifelines(actors, hop) {
  /** @param {string} actor */
  const x = (actor) => `${(100 * (actors.indexOf(actor) + 0.5)) / actors.length}%`;
  const parts = actors.map((actor) => svg("line", { x1: x(actor), x2: x(actor), y1: 0, y2: "100%", class: "grid" }));
  const look = hop && /^(error|permanently)/.test(hop.what) ? "hop error" : "hop";
  if (hop && hop.from === hop.to) parts.push(svg("circle", { cx: x(hop.to), cy: 14, r: 4, class: look }));
  if (hop && hop.from !== hop.to) {
    parts.push(svg("line", { x1: x(hop.from), x2: x(hop.to), y1: 14, y2: 14, class: look, "marker-end": "url(#tip)" }));
  }
  return html("td", { class: "lifelines" }, svg("svg", { "aria-hidden": "true" }, ...parts));
}

/** @param {Element} section @param {Message} message @param {(time: number) => void} seek */
export function drawSequence(section, message, seek) {
  const actors = [...new Set(message.hops.flatMap(({ from, to }) => [from, to]))];
  const rows = message.hops.flatMap((hop, i) => {
    const gap = hop.at - (message.hops[i - 1] ?? hop).at;
    const who = html("span", { class: "unseen" }, hop.from === hop.to ? `${hop.to}: ` : `${hop.from} to ${hop.to}: `);
    const row = html(
      "tr",
      {},
      html(
        "td",
        {},
        button(() => seek(hop.at), timeText(hop.at)),
      ),
      lifelines(actors, hop),
      html("td", {}, who, hop.what, hop.times > 1 ? ` (${hop.times} times)` : ""),
    );
    if (gap < notableGap) return [row];
    const pause = html("td", { class: "gap" }, `${durationText(gap)} later`);
    return [html("tr", {}, html("td", {}), lifelines(actors), pause), row];
  });
  const names = html("div", { class: "actors" }, ...actors.map((actor) => html("span", { title: actor }, actor)));
  const head = html("tr", {}, html("th", {}, "Time"), html("th", {}, names), html("th", {}, "Step"));
  const causes = message.causes.map(({ what, from, to }) =>
    html(
      "li",
      {},
      button(() => seek((from + to) / 2), durationText(to - from)),
      ` for ${what}`,
    ),
  );
  section.replaceChildren(
    html("p", {}, outcomeText(message)),
    ...(causes.length > 0 ? [html("h3", {}, "It waited"), html("ul", { id: "causes" }, ...causes)] : []),
    html(
      "div",
      { class: "scrolls" },
      html("table", { style: `--actors: ${actors.length}` }, html("thead", {}, head), html("tbody", {}, ...rows)),
    ),
  );
}
