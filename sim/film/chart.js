// The chart of waits under the labelled faults.
import { durationText, shortened, svg } from "./elements.js";
/** @import { Message, Run } from "./run.js" */

export const chartMargins = { left: 56, right: 16 };
const laneHeight = 24;
const lanesMax = 8;
const plotHeight = 200;

/** Places each fault in the first lane that has room for its bar and its label.
 * @param {Run} run @param {(time: number) => number} x @param {number} width */
function faultBars(run, x, width) {
  /** @type {number[]} */
  const laneEnds = [];
  const hasLabels = run.faults.length <= 3 * lanesMax;
  const bars = run.faults.flatMap((fault) => {
    const left = x(fault.from);
    const barWidth = Math.max(x(fault.to) - left, 3);
    const label = hasLabels ? shortened(fault.label, width - 12) : shortened(fault.label, barWidth - 8);
    const labelWidth = 7 * label.length + 8;
    const labelLeft = Math.min(left + (hasLabels && barWidth < 20 ? barWidth : 0), width - labelWidth);
    let lane = laneEnds.findIndex((end) => end < Math.min(left, labelLeft));
    if (lane < 0) lane = laneEnds.length;
    if (lane >= lanesMax) return [];
    laneEnds[lane] = Math.max(left + barWidth, hasLabels ? labelLeft + labelWidth : 0) + 2;
    const y = lane * laneHeight;
    const hasHappened = fault.outcome === "" || fault.outcome.startsWith("done");
    return svg(
      "g",
      { class: hasHappened ? "fault" : "fault skipped" },
      svg("title", {}, fault.outcome ? `${fault.label}: ${fault.outcome}` : fault.label),
      svg("rect", { x: left, y, width: barWidth, height: laneHeight - 4, rx: 3 }),
      svg("text", { x: labelLeft + 5, y: y + 14 }, label.length > 3 ? label : ""),
    );
  });
  return { bars, height: laneEnds.length * laneHeight + 12 };
}

/** @param {number} end @param {number} width */
function timeTicks(end, width) {
  const least = end / 1e6 / (width / 80);
  const step = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600].find((one) => one >= least) ?? 14_400;
  return Array.from({ length: Math.floor(end / 1e6 / step) + 1 }, (_, i) => i * step);
}

/** Returns a function that moves the cursor and marks the selected message.
 * @param {Element} chart @param {Run} run @param {number} end @param {(message: Message) => number} valueOf
 * @param {{ select: (message: Message) => void, seek: (time: number) => void }} actions */
export function drawChart(chart, run, end, valueOf, actions) {
  const width = chart.clientWidth;
  const right = width - chartMargins.right;
  /** @param {number} time */
  const x = (time) => chartMargins.left + (Math.min(time, end) / end) * (right - chartMargins.left);
  const { bars, height: top } = faultBars(run, x, width);
  const bottom = top + plotHeight;
  const decades = Math.max(4, Math.ceil(Math.log10(Math.max(1, ...run.messages.map(valueOf)) / 1e3)));
  /** @param {number} wait */
  const y = (wait) => bottom - (Math.log10(Math.max(wait, 1e3) / 1e3) / decades) * plotHeight;

  const grid = Array.from({ length: decades + 1 }, (_, i) => 10 ** (3 + i)).flatMap((wait) => [
    svg("line", { x1: x(0), x2: right, y1: y(wait), y2: y(wait), class: wait === 1e6 ? "threshold" : "grid" }),
    svg("text", { x: x(0) - 8, y: y(wait) + 4, class: "axis end" }, durationText(wait).replace(".0", "")),
  ]);
  const ticks = timeTicks(end, width).map((second) =>
    svg("text", { x: x(second * 1e6), y: bottom + 20, class: "axis middle" }, `${second} s`),
  );
  const shades = run.faults
    .slice(0, run.faults.length <= lanesMax ? lanesMax : 0)
    .map(({ from, to }) =>
      svg("rect", { x: x(from), y: top, width: x(to) - x(from), height: plotHeight, class: "shade" }),
    );
  const points = run.messages.map((message) => {
    const isFailed = message.state !== "accepted";
    const isSlow = valueOf(message) > 1e6;
    const kind = isFailed ? "failed" : isSlow ? "slow" : "fast";
    const place = { cx: x(message.sent), cy: y(valueOf(message)), r: isSlow || isFailed ? 4 : 2 };
    const point = svg(
      "circle",
      { ...place, class: `point ${kind}` },
      svg("title", {}, `${message.sender}: ${durationText(valueOf(message))}`),
    );
    point.addEventListener("click", () => actions.select(message));
    return point;
  });
  const background = svg("rect", { x: x(0), y: top, width: right - x(0), height: plotHeight, class: "plot" });
  background.addEventListener("click", (event) => {
    const offset = event.clientX - chart.getBoundingClientRect().left - x(0);
    actions.seek((offset / (right - x(0))) * end);
  });
  const violation = run.explanation
    ? [svg("line", { x1: x(run.violatedAt), x2: x(run.violatedAt), y1: 0, y2: bottom, class: "violation" })]
    : [];
  const cursor = svg("line", { y1: top - 6, y2: bottom + 4, class: "cursor" });
  const ring = svg("circle", { r: 8, class: "ring" });
  chart.setAttribute("height", String(bottom + 26));
  chart.replaceChildren(background, ...shades, ...grid, ...ticks, ...bars, ...violation, cursor, ...points, ring);

  /** @param {number} time @param {Message | undefined} selected */
  return (time, selected) => {
    for (const name of ["x1", "x2"]) cursor.setAttribute(name, String(x(time)));
    ring.setAttribute("cx", String(selected ? x(selected.sent) : -20));
    ring.setAttribute("cy", String(selected ? y(valueOf(selected)) : -20));
  };
}
