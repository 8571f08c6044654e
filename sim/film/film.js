// Connects the parts of the page through the selected time and message.
import { chartMargins, drawChart } from "./chart.js";
import { drawCluster } from "./cluster.js";
import { button, byId, durationText, html, timeText } from "./elements.js";
import { drawSequence } from "./sequence.js";
/** @import { Message, Run } from "./run.js" */

/** @type {Run} */
const run = JSON.parse(byId("run").textContent ?? "");
const slider = /** @type {HTMLInputElement} */ (byId("time"));
const measure = /** @type {HTMLSelectElement} */ (byId("measure"));
// The idle end of a run is left out.
const lastNotable = Math.max(
  run.violatedAt,
  ...run.faults.map(({ to }) => to),
  ...run.messages.map(({ sent, wait, delivery, isDelivered }) => sent + Math.max(wait, isDelivered ? delivery : 0)),
);
const end = Math.max(Math.min(run.end, Math.max(run.loadEnds, lastNotable) + 2e6), 1e6);

let now = 0;
/** @type {Message | undefined} */
let selected;
/** @type {ReturnType<typeof drawChart> | undefined} */
let markChart;

/** @param {Message} message */
function waitOf(message) {
  return measure.value === "delivery" && message.state === "accepted" ? message.delivery : message.wait;
}

/** @param {number} time */
function seek(time) {
  now = Math.min(Math.max(time, 0), end);
  slider.value = String(now / 1e6);
  slider.setAttribute("aria-valuetext", timeText(now));
  byId("clock").textContent = timeText(now);
  markChart?.(now, selected);
  drawCluster(byId("cluster"), byId("active"), run, now, selected?.shard ?? -1);
}

/** @param {Message} message */
function select(message) {
  selected = message;
  drawSequence(byId("message"), message, seek);
  seek(message.sent + message.wait / 2);
}

function drawWaits() {
  markChart = drawChart(byId("chart"), run, end, waitOf, { select, seek });
  const slowest = run.messages.toSorted((one, other) => waitOf(other) - waitOf(one)).slice(0, 10);
  const items = slowest.map((message) =>
    html(
      "li",
      {},
      button(() => select(message), `${durationText(waitOf(message))}, ${message.sender}`),
    ),
  );
  byId("slowest").replaceChildren(...items);
  seek(now);
  return slowest;
}

// Each line of the explanation that begins with a time leads to that moment.
function drawExplanation() {
  const lines = run.explanation.split("\n").flatMap((line) => {
    const [, indent, time, rest] = /^( *)(\d+\.\d{6})(.*)$/.exec(line) ?? [];
    if (!time) return [`${line}\n`];
    const show = () => {
      seek(Number(time) * 1e6);
      byId("cluster").scrollIntoView({ block: "nearest" });
    };
    return [indent, button(show, time), `${rest}\n`];
  });
  byId("explanation").replaceChildren(...lines);
  byId("why").hidden = byId("why-link").hidden = !run.explanation;
}

function drawHeader() {
  document.title = `${run.title}: ${run.verdict}`;
  byId("title").textContent = run.title;
  byId("summary").textContent = run.summary;
  byId("verdict").textContent = run.verdict;
  byId("verdict").className = run.isOk ? "ok" : "failed";
  byId("replay").textContent = run.replay;
  byId("remarks").replaceChildren(...run.remarks.map(({ text }) => html("li", {}, text)));
  if (run.sent > run.messages.length) {
    byId("sample").textContent =
      `The chart has ${run.messages.length} of ${run.sent} messages: the slowest, and a sample.`;
  }
}

let playing = 0;
byId("play").addEventListener("click", () => {
  byId("play").textContent = playing ? "Play" : "Pause";
  clearInterval(playing);
  playing = playing ? 0 : setInterval(() => seek((now + end / 300) % end), 100);
});
byId("chart").addEventListener("keydown", (event) => {
  const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!direction) return;
  event.preventDefault();
  const slow = run.messages.filter((message) => waitOf(message) > 1e6 || message === selected);
  const choices = slow.length > 1 ? slow : run.messages;
  const next = choices[(selected ? choices.indexOf(selected) : -1) + direction];
  if (next) select(next);
});
slider.max = String(end / 1e6);
slider.style.margin = `0 ${chartMargins.right - 8}px 0 ${chartMargins.left - 8}px`;
slider.addEventListener("input", () => seek(Number(slider.value) * 1e6));
measure.addEventListener("change", drawWaits);
globalThis.addEventListener("resize", drawWaits);

drawHeader();
drawExplanation();
const [slowestMessage] = drawWaits();
if (slowestMessage) select(slowestMessage);
if (run.explanation) seek(run.violatedAt);
