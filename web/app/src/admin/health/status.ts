// The response of /v1/admin/health, and the problems that it reveals.
//
// The console calls a process a node, as `chasqui cluster status` does. The thresholds for disks and backups are those
// of the alert rules in packaging/prometheus/.
import { age, count } from '../format.js';
import type { NodeActivity } from '../types.js';

export interface ClusterNode {
  process: number;
  state: 'here' | 'linked' | 'new_store' | 'away';
  standing: string;
  address: string;
  zone?: string;
  region?: string;
  version?: string; // Absent if the node is unreachable, or older than 0.2.0.
  commit?: string;
  leads: number;
  holds: number;
  awaits_repair?: boolean;
  degraded?: string[]; // The resources that are much slower than those of its peers.
  activity?: NodeActivity; // Absent if the node has not reported, or runs an older version.
}

export interface Cell {
  cell: number;
  state: 'founding' | 'open' | 'closed';
  region: string;
  nodes: number[];
  first_shard: number;
  shards: number;
  sessions: number;
  messages_per_minute: number;
  load_percent: number;
}

export interface ShardCopy {
  shard: number;
  process: number;
  source?: number; // Absent while the copy waits for its turn.
  bytes: number;
  percent?: number; // This and remaining_s are absent until there is an estimate.
  remaining_s?: number;
  restarts: number;
}

export interface Backup {
  recovery_point: string | null; // RFC 3339, or null if nothing is restorable.
  recovery_point_age_ms?: number;
}

export interface Cluster {
  processes: ClusterNode[];
  places: number[][]; // For each shard in ascending order, the nodes that hold its replicas.
  cells?: Cell[]; // Absent if the node runs an older version.
  copies?: ShardCopy[]; // Likewise.
  map_at: number[];
  shards: number;
  without_leader: number;
  incomplete: number;
  moving: number;
  awaits_upgrade: boolean;
  store_damaged: boolean;
  store_rebuilding: boolean;
  clock_unconfirmed: boolean;
  shards_with_gaps: number;
  backup?: Backup; // Absent without continuous backup.
  warnings?: { message: string }[]; // Absent if the node runs an older version.
}

// The count in each bucket, and the sum of all values.
export type Histogram = Record<string, number> & { sum: number };

// The statistics of the node that served the request.
export interface Stats {
  uptime_ms: number;
  sessions: number;
  memory_bytes: number;
  disk: number; // The disk pressure, from 0 to 2.
  disk_bytes: number;
  disk_free_bytes: number;
  files_missing: number;
  accepted_ms: Histogram;
  limit_rejections: Record<string, number>;
  backup_interval_ms?: number; // Absent without continuous backup.
  backup_age_ms?: number; // Absent if the node leads no shard. The Unix time if there is no complete backup.
}

export interface Health {
  cluster: Cluster;
  stats: Stats;
}

export interface Problem {
  tone: 'warning' | 'bad';
  text: string;
}

const backupAgeMsMax = 1e12; // A larger value is a Unix time.

export const isUp = ({ state }: ClusterNode): boolean => state === 'here' || state === 'linked';

export const slowResources = (node: ClusterNode): string[] => (isUp(node) ? (node.degraded ?? []) : []);

// Returns a text such as "slow disk and CPU", or an empty one if the node is not degraded.
export function degradedText(node: ClusterNode): string {
  const names = slowResources(node).map((resource) => (resource === 'cpu' ? 'CPU' : resource));
  return names.length > 0 ? `slow ${new Intl.ListFormat('en').format(names)}` : '';
}

export function servingNode({ processes }: Cluster): number {
  return processes.find(({ state }) => state === 'here')?.process ?? 0;
}

// Returns whether all, a majority, or too few of these nodes are reachable.
export function replicaState({ processes }: Cluster, holders: number[]): 'good' | 'warning' | 'bad' {
  const up = processes.filter((node) => isUp(node) && holders.includes(node.process)).length;
  if (up === holders.length) return 'good';
  return 2 * up > holders.length ? 'warning' : 'bad';
}

// Returns the number of each shard in `places`. The numbers of different cells are not consecutive.
export function shardNumbers({ cells, places }: Cluster): number[] {
  if (!cells) return places.map((_, index) => index);
  return cells.flatMap(({ first_shard, shards }) => Array.from({ length: shards }, (_, index) => first_shard + index));
}

export function lastBackup({ backup_interval_ms, backup_age_ms }: Stats): string {
  if (backup_interval_ms === undefined) return 'Not configured';
  if (backup_age_ms === undefined) return 'Unknown';
  return backup_age_ms > backupAgeMsMax ? 'None yet' : `${age(backup_age_ms)} ago`;
}

function nodeProblem({ process, state, awaits_repair }: ClusterNode): string {
  if (awaits_repair) return `Node ${process} has a damaged store. It is rebuilt once the other nodes are verified.`;
  if (state === 'new_store')
    return `Node ${process} has a new disk. If the old one is lost, run “chasqui cluster replace ${process}”.`;
  return `Node ${process} is unreachable. Check its process and its network.`;
}

function isSnapshotOverdue({ backup_age_ms = 0, backup_interval_ms = 0 }: Stats): boolean {
  return backup_age_ms <= backupAgeMsMax && backup_age_ms > 1.5 * backup_interval_ms;
}

// Returns the most serious problems first.
export function problemsOf({ cluster, stats }: Health): Problem[] {
  const node = `Node ${servingNode(cluster)}`;
  const lost = cluster.places.filter((holders) => replicaState(cluster, holders) === 'bad').length;
  const down = cluster.processes.filter((process) => !isUp(process));
  const critical = [
    lost > 0 && `There is no quorum for ${count(lost, 'shard')}. Start the missing nodes.`,
    replicaState(cluster, cluster.map_at) === 'bad' && 'The cluster map has no quorum. Start the missing nodes.',
    cluster.without_leader > 0 && `${count(cluster.without_leader, 'shard')} without a leader cannot accept writes.`,
    cluster.shards_with_gaps > 0 && `Rows are missing on all replicas of ${count(cluster.shards_with_gaps, 'shard')}.`,
    cluster.store_damaged && `${node} has a damaged store. Check its log.`,
    stats.disk > 0 && `${node} rejects ${stats.disk > 1 ? 'messages and uploads' : 'uploads'}. Free some disk space.`,
  ];
  const warnings = [
    ...down.map(nodeProblem),
    down.length === 0 && cluster.incomplete > 0 && 'Some replicas are catching up.',
    cluster.store_rebuilding && `${node} is rebuilding a damaged store.`,
    cluster.clock_unconfirmed && `${node} has an unconfirmed clock, which delays the erasure of expired content.`,
    stats.disk === 0 && stats.disk_free_bytes < stats.disk_bytes / 10 && `${node} has less than 10% free disk space.`,
    stats.files_missing > 0 && `${node} is missing ${count(stats.files_missing, 'attachment')}.`,
    ...(cluster.warnings ?? []).map(({ message }) => message),
    isSnapshotOverdue(stats) && 'The next backup is overdue. If this persists, check the log and backup.destination.',
    cluster.awaits_upgrade && 'This version’s new features are off until you run “chasqui cluster upgrade”.',
  ];
  const withTone = (tone: Problem['tone'], texts: (string | false)[]): Problem[] =>
    texts.flatMap((text) => (text ? [{ tone, text }] : []));
  return [...withTone('bad', critical), ...withTone('warning', warnings)];
}
