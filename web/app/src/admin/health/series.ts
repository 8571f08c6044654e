// Turns polled statistics into time series. Behind a proxy, successive polls may reach different nodes, whose counters
// are unrelated, so each node has its own series.
import { bytes, milliseconds, number } from '../format.js';
import type { Histogram, Stats } from './status.js';

export const windowMs = 300_000;

export interface Sample {
  timeMs: number;
  node: number;
  stats: Stats;
}

export interface Point {
  timeMs: number;
  value: number | undefined;
}

export interface Series {
  node: number;
  points: Point[];
}

export interface Metric {
  title: string;
  format: (value: number) => string;
  // `previous` is the preceding sample of the same node, unless the node has restarted since.
  read: (stats: Stats, previous: Stats | undefined) => number | undefined;
}

const total = (counts: Record<string, number>): number => Object.values(counts).reduce((sum, value) => sum + value, 0);
const observations = (histogram: Histogram): number => total(histogram) - histogram.sum;

function rateOf(counter: (stats: Stats) => number): Metric['read'] {
  return (stats, previous) => {
    if (!previous || counter(stats) < counter(previous)) return undefined;
    return (1000 * (counter(stats) - counter(previous))) / (stats.uptime_ms - previous.uptime_ms);
  };
}

function meanLatencyMs({ accepted_ms }: Stats, previous: Stats | undefined): number | undefined {
  if (!previous) return undefined;
  const messages = observations(accepted_ms) - observations(previous.accepted_ms);
  return messages > 0 ? (accepted_ms.sum - previous.accepted_ms.sum) / messages : undefined;
}

export const metrics: Metric[] = [
  { title: 'Messages accepted per second', format: number, read: rateOf((stats) => observations(stats.accepted_ms)) },
  { title: 'Mean time to accept a message', format: milliseconds, read: meanLatencyMs },
  { title: 'Connected devices', format: number, read: (stats) => stats.sessions },
  { title: 'Limit rejections per second', format: number, read: rateOf((stats) => total(stats.limit_rejections)) },
  { title: 'Session and queue memory', format: bytes, read: (stats) => stats.memory_bytes },
  { title: 'Free disk space', format: bytes, read: (stats) => stats.disk_free_bytes },
];

// Appends `sample`, and drops the samples that have left the window.
export function withSample<T extends { timeMs: number }>(samples: T[], sample: T): T[] {
  return [...samples.filter(({ timeMs }) => timeMs >= sample.timeMs - windowMs && timeMs < sample.timeMs), sample];
}

export function seriesOf(samples: Sample[], metric: Metric): Series[] {
  const nodes = [...new Set(samples.map(({ node }) => node))].sort((a, b) => a - b);
  return nodes.map((node) => {
    const own = samples.filter((sample) => sample.node === node);
    const points = own.map(({ timeMs, stats }, index) => {
      const previous = own[index - 1]?.stats;
      const isSameRun = previous && previous.uptime_ms < stats.uptime_ms;
      return { timeMs, value: metric.read(stats, isSameRun ? previous : undefined) };
    });
    return { node, points };
  });
}
