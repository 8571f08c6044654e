// Graphs that compare the nodes' traffic, and their latency in each stage of a message.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { milliseconds, number } from '../format.js';
import { Badge, Panel } from '../ui/elements.js';
import { activitySeries, slowestFirst, stageTitles, type ActivitySample, type Stage } from './activity.js';
import { Graph, lineStyles, peakOf } from './graph.js';
import { degradedText, isUp, type Cluster, type ClusterNode } from './status.js';

const gapMsMax = 10_000; // Two measurements of a node.
const slowestLabel = 'Degraded and slowest nodes';

// Divides the nodes into labelled groups that are small enough for each line to have its own style.
function groupsOf(nodes: ClusterNode[]): Map<string, ClusterNode[]> {
  const groups = new Map<string, ClusterNode[]>();
  for (let start = 0; start < nodes.length; start += lineStyles) {
    const group = nodes.slice(start, start + lineStyles);
    groups.set(`${group.length > 1 ? 'Nodes' : 'Node'} ${group.map(({ process }) => process).join(', ')}`, group);
  }
  return groups;
}

// Explains why a node's lines may be missing.
function noteOf(node: ClusterNode): JSX.Element[] {
  const { process, activity } = node;
  const slow = degradedText(node);
  if (!isUp(node)) return [<Badge key={process} tone="bad">{`Node ${process}: unreachable`}</Badge>];
  if (slow) return [<Badge key={process} tone="warning">{`Node ${process}: ${slow}`}</Badge>];
  return activity ? [] : [<Badge key={process}>{`Node ${process}: no measurements`}</Badge>];
}

export function ActivityGraphs({ cluster, samples }: { cluster: Cluster; samples: ActivitySample[] }): JSX.Element {
  const [choice, setChoice] = useState(slowestLabel);
  const nodes = [...cluster.processes].sort((a, b) => a.process - b.process);
  const groups = groupsOf(nodes);
  const chosen = groups.get(choice) ?? slowestFirst(samples, nodes).slice(0, lineStyles);
  const shown = nodes.filter((node) => chosen.includes(node));
  const notes = shown.flatMap(noteOf);
  const traffic = activitySeries(samples, shown, (activity) => activity.messages_per_second);
  const stages = Object.entries(stageTitles).map(([stage, title]) => ({
    title,
    series: activitySeries(samples, shown, ({ stage_ms }) => stage_ms[stage as Stage]),
  }));
  const peakMs = peakOf(stages.flatMap(({ series }) => series));
  return (
    <Panel
      title="Traffic and latency by node"
      text="The five stages show a message’s mean time on the same scale. A line has a gap while its node handles no messages or does not report."
    >
      {groups.size > 1 && (
        <label class="node-choice">
          Showing {shown.length} of {number(nodes.length)} nodes
          <select
            value={groups.has(choice) ? choice : slowestLabel}
            onChange={({ currentTarget }) => setChoice(currentTarget.value)}
          >
            {[slowestLabel, ...groups.keys()].map((label) => (
              <option key={label}>{label}</option>
            ))}
          </select>
        </label>
      )}
      {notes.length > 0 && <p class="pills">{notes}</p>}
      <div class="graphs">
        <Graph title="Messages per second" format={number} series={traffic} gapMsMax={gapMsMax} />
        {stages.map((stage) => (
          <Graph key={stage.title} {...stage} format={milliseconds} peak={peakMs} gapMsMax={gapMsMax} />
        ))}
      </div>
    </Panel>
  );
}
