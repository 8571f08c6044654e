// The servers at one moment, grouped by zone, with their replicas, leaders and faulty links.
import { activeAt, html, shortened, svg } from "./elements.js";
/** @import { Run } from "./run.js" */

/** A card shows one server, or one zone of a large cluster.
 * @typedef {{ name: string, group: string, servers: number[], x: number }} Card */

const cardGap = 8;
const groupGap = 24;
const squaresMax = 200;

/** @param {Run} run @returns {Card[]} */
function cardsOf(run) {
  /** @type {Map<string, Card>} */
  const cards = new Map();
  run.servers.forEach(({ name, zone, region }, number) => {
    const regionName = region && `region ${region}`;
    const zoneName = zone && `zone ${zone}`;
    const place = [regionName, zoneName].filter(Boolean).join(", ");
    const key = run.byZone ? place : String(number);
    const card = run.byZone ? { name: zoneName || "all servers", group: regionName } : { name, group: place };
    if (!cards.has(key)) cards.set(key, { ...card, servers: [], x: 0 });
    cards.get(key)?.servers.push(number);
  });
  const groups = [...new Set([...cards.values()].map(({ group }) => group))];
  return [...cards.values()].sort((one, other) => groups.indexOf(one.group) - groups.indexOf(other.group));
}

/** @param {Run} run @param {Card} card @param {number} time */
function stateOf(run, card, time) {
  const troubles = card.servers.flatMap((server) => {
    const active = run.servers[server].troubles.filter(activeAt(time));
    return active.find(({ what }) => what === "down") ?? active.find(({ stops }) => stops) ?? active[0] ?? [];
  });
  const kinds = [...new Set(troubles.map(({ what }) => what))];
  const counts = kinds.map((kind) => `${troubles.filter(({ what }) => what === kind).length} ${kind}`);
  const isStopped = troubles.filter(({ stops }) => stops).length === card.servers.length;
  return {
    text: run.byZone ? [`${card.servers.length} servers`, ...counts].join(", ") : (kinds[0] ?? "running"),
    kind: isStopped ? "stopped" : troubles.length > 0 ? "troubled" : "",
  };
}

/** @param {Run} run @param {number} time */
function shardsAt(run, time) {
  return run.shards
    .filter(({ isMap }) => !isMap)
    .map(({ number, replicas, leaders }) => ({
      number,
      servers: replicas.find(activeAt(time))?.servers ?? [],
      leader: leaders.find(activeAt(time))?.server ?? -1,
    }))
    .filter(({ servers }) => servers.length > 0);
}

/** Counts all that a server ever holds, so that the cards keep their height.
 * @param {Run} run */
function mostReplicas(run) {
  const counts = run.servers.map(
    (_, server) => run.shards.filter(({ replicas }) => replicas.some(({ servers }) => servers.includes(server))).length,
  );
  return Math.max(...counts);
}

/** Joins the two directions of a link if both have the fault.
 * @param {Run} run @param {Card[]} cards @param {number} time */
function linksAt(run, cards, time) {
  const active = run.links.filter(activeAt(time));
  /** @param {number} server */
  const cardOf = (server) => cards.find(({ servers }) => servers.includes(server)) ?? cards[0];
  /** @type {Map<string, { from: Card, to: Card, what: string, isMutual: boolean, count: number }>} */
  const links = new Map();
  for (const { sender, receiver, what, count } of active) {
    const reverse = sender === receiver ? undefined : links.get(`${receiver} ${sender} ${what}`);
    const key = `${sender} ${receiver} ${what}`;
    const link = links.get(key) ?? { from: cardOf(sender), to: cardOf(receiver), what, isMutual: false, count: 0 };
    if (reverse) reverse.isMutual = true;
    else links.set(key, { ...link, count: link.count + count });
  }
  return [...links.values()];
}

/** @param {Element} picture @param {Element} list @param {Run} run @param {number} time @param {number} shard selected */
export function drawCluster(picture, list, run, time, shard) {
  const cards = cardsOf(run);
  const groups = [...new Set(cards.map(({ group }) => group))];
  const room = (picture.parentElement?.clientWidth ?? 0) - groupGap * (groups.length - 1) - 4;
  const width = Math.floor(Math.min(Math.max((room + cardGap) / cards.length - cardGap, 104), 300));
  cards.forEach((card, i) => (card.x = 2 + i * (width + cardGap) + groups.indexOf(card.group) * groupGap));
  const shards = shardsAt(run, time);
  const top = run.links.length > 0 ? 72 : 4;
  const perRow = Math.floor((width - 16) / 10);
  const hasSquares = !run.byZone && run.shards.length <= squaresMax;
  const held = cards.map((card) => {
    const members = new Set(card.servers);
    return shards.filter(({ servers }) => servers.some((server) => members.has(server)));
  });
  const height = 70 + (hasSquares ? 10 * Math.ceil(mostReplicas(run) / perRow) + 4 : 0);

  const drawnCards = cards.map((card, i) => {
    const state = stateOf(run, card, time);
    const led = held[i].filter(({ leader }) => card.servers.includes(leader));
    const counts = run.shards.length > 0 ? `leads ${led.length} of ${held[i].length}` : "standalone";
    const squares = (hasSquares ? held[i] : []).map((one, at) => {
      const role = led.includes(one) ? "leader" : "follower";
      const place = { x: 8.5 + (at % perRow) * 10, y: 66.5 + Math.floor(at / perRow) * 10, width: 7, height: 7 };
      const look = `replica ${role}${one.number === shard ? " selected" : ""}`;
      return svg("rect", { ...place, class: look }, svg("title", {}, `shard ${one.number}: ${role}`));
    });
    return svg(
      "g",
      { class: `card ${state.kind}`, transform: `translate(${card.x} ${top})` },
      svg("title", {}, `${card.name}: ${state.text}; ${counts}`),
      svg("rect", { width, height, rx: 6, class: "frame" }),
      svg("text", { x: 8, y: 20, class: "name" }, shortened(card.name, width - 16)),
      svg("text", { x: 8, y: 38, class: "state" }, shortened(state.text, width + 4)),
      svg("text", { x: 8, y: 56, class: "axis" }, counts),
      ...squares,
    );
  });
  const labels = groups.filter(Boolean).flatMap((group) => {
    const places = cards.filter((card) => card.group === group).map(({ x }) => x);
    const [left, right, y] = [Math.min(...places), Math.max(...places) + width, top + height + 8];
    return [
      svg("line", { x1: left, x2: right, y1: y, y2: y, class: "bracket" }),
      svg("text", { x: (left + right) / 2, y: y + 18, class: "middle" }, shortened(group, right - left + groupGap)),
    ];
  });
  const links = linksAt(run, cards, time);
  const arcs = links.map(({ from, to, what, isMutual }) => {
    // Each arc has its own place on a card, so that their ends do not cover each other.
    /** @param {Card} card @param {Card} other */
    const foot = (card, other) => card.x + (width * (1 + cards.indexOf(other))) / (cards.length + 1);
    const [x1, x2] = from === to ? [from.x + 20, from.x + 60] : [foot(from, to), foot(to, from)];
    const peak = top - 24 - (64 * Math.abs(x2 - x1)) / (cards.length * (width + cardGap));
    const path = `M${x1} ${top} C${x1} ${peak} ${x2} ${peak} ${x2} ${top - 1}`;
    return svg("path", { d: path, class: `link ${what}`, "marker-end": isMutual ? "none" : "url(#tip)" });
  });
  picture.setAttribute("width", String((cards.at(-1)?.x ?? 0) + width + 2));
  picture.setAttribute("height", String(top + height + (labels.length > 0 ? 34 : 4)));
  picture.replaceChildren(...arcs, ...drawnCards, ...labels);

  const linkTexts = links.map(({ from, to, what, isMutual, count }) => {
    const many = run.byZone ? ` (${count.toLocaleString("en")} links)` : "";
    return `${from.name} ${isMutual ? "↔" : "→"} ${to.name} is ${what}${many}`;
  });
  const leaderless = shards.filter(({ leader }) => leader < 0).length;
  const sentences = [
    ...run.faults.filter(activeAt(time)).map(({ label }) => `Active: ${label}`),
    ...(linkTexts.length > 8 ? [`${linkTexts.length} links are cut or slow`] : linkTexts),
    ...(leaderless > 0 ? [`${leaderless} of ${shards.length} shards have no leader`] : []),
  ];
  const said = sentences.length > 0 ? sentences : ["No fault is active."];
  list.replaceChildren(...said.map((sentence) => html("li", {}, sentence)));
  const states = drawnCards.map((card) => card.firstChild?.textContent);
  picture.setAttribute("aria-label", states.join(". "));
}
