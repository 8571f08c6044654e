// The recent traffic and latency of every node, as the nodes report them to each other.
import type { NodeActivity, StageMeans } from '../types.js';
import type { Series } from './series.js';
import { isUp, slowResources, type ClusterNode } from './status.js';

export type Stage = keyof StageMeans;

export const stageTitles: Record<Stage, string> = {
  queue: 'Queueing',
  disk_sync: 'Disk sync',
  replication: 'Replication',
  apply: 'Apply',
  delivery: 'Delivery',
};

// The result of one poll. A node that is missing from `byNode` has a gap in its graphs.
export interface ActivitySample {
  timeMs: number;
  byNode: Map<number, NodeActivity>;
}

// Omits unreachable nodes, whose last report is outdated.
export function activitySample(timeMs: number, nodes: ClusterNode[]): ActivitySample {
  const entries = nodes
    .filter(isUp)
    .flatMap(({ process, activity }) => (activity ? [[process, activity] as const] : []));
  return { timeMs, byNode: new Map(entries) };
}

export function activitySeries(
  samples: ActivitySample[],
  nodes: ClusterNode[],
  read: (activity: NodeActivity) => number | undefined,
): Series[] {
  return nodes.map(({ process }) => ({
    node: process,
    points: samples.map(({ timeMs, byNode }) => {
      const activity = byNode.get(process);
      return { timeMs, value: activity && read(activity) };
    }),
  }));
}

// Puts the degraded nodes first, and then those with the slowest stage. It compares the peaks of all samples, so that
// the order does not change with every poll.
export function slowestFirst(samples: ActivitySample[], nodes: ClusterNode[]): ClusterNode[] {
  const ranked = nodes.map((node) => ({
    node,
    slowCount: slowResources(node).length,
    peakMs: Math.max(0, ...samples.flatMap(({ byNode }) => Object.values(byNode.get(node.process)?.stage_ms ?? {}))),
  }));
  return ranked.sort((a, b) => b.slowCount - a.slowCount || b.peakMs - a.peakMs).map(({ node }) => node);
}
