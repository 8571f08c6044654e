// The cluster's nodes, and the placement and availability of its shards.
import type { JSX } from 'preact';

import { count, number } from '../format.js';
import { Badge, Panel, Table } from '../ui/elements.js';
import { degradedText, isUp, replicaState, shardNumbers, type Cell, type Cluster, type ClusterNode } from './status.js';

const shownShardsMax = 1024;
const replicaLabels = { good: 'All replicas reachable', warning: 'Replica unreachable', bad: 'No quorum' };

function nodeBadge(node: ClusterNode): JSX.Element {
  if (node.awaits_repair) return <Badge tone="bad">Damaged store</Badge>;
  if (!isUp(node)) return <Badge tone="bad">{node.state === 'new_store' ? 'New disk' : 'Unreachable'}</Badge>;
  if (node.standing === 'removed') return <Badge>Removed</Badge>;
  const slow = degradedText(node);
  const isDraining = node.standing === 'drains';
  return (
    <span class="pills">
      {slow && <Badge tone="warning">{`Degraded: ${slow}`}</Badge>}
      {isDraining && <Badge tone="warning">Draining</Badge>}
      {!slow && !isDraining && <Badge tone="good">Up</Badge>}
    </span>
  );
}

export function Nodes({ cluster }: { cluster: Cluster }): JSX.Element {
  return (
    <Panel title="Nodes">
      <Table
        label="Nodes"
        rows={cluster.processes.map((node) => ({ ...node, id: node.process })).sort((a, b) => a.id - b.id)}
        columns={{
          Node: ({ id, zone, region }) => (
            <>
              Node {id}
              <small>{[region, zone].filter(Boolean).join(', ')}</small>
            </>
          ),
          Status: nodeBadge,
          Version: ({ version, commit }) => (
            <>
              {version ?? 'Unknown'}
              <small>{commit}</small>
            </>
          ),
          'Peer address': ({ address }) => address || 'Standalone',
          Leads: ({ leads }) => count(leads, 'shard'),
          Holds: ({ holds }) => count(holds, 'replica'),
        }}
      />
    </Panel>
  );
}

const fillingPercent = 50;

function cellBadge({ state, load_percent }: Cell): JSX.Element {
  if (state === 'closed') return <Badge>Closed to new accounts</Badge>;
  if (state !== 'open') return <Badge tone="warning">Founding</Badge>;
  return load_percent < fillingPercent ? <Badge tone="good">Open</Badge> : <Badge tone="warning">Open, filling</Badge>;
}

// The cells that get new accounts come first.
export function Cells({ cells }: { cells: Cell[] }): JSX.Element {
  const rank = (cell: Cell): number => Number(cell.state === 'closed');
  return (
    <Panel
      title="Cells"
      text={`New accounts go to open cells. When one reaches a load of ${String(fillingPercent)}%, replace it with “chasqui cluster cell add” and “cell close”. A closed cell keeps serving its accounts.`}
    >
      <Table
        label="Cells"
        rows={cells.map((cell) => ({ ...cell, id: cell.cell })).sort((a, b) => rank(a) - rank(b))}
        columns={{
          Cell: ({ id, shards }) => (
            <>
              Cell {id}
              <small>{count(shards, 'shard')}</small>
            </>
          ),
          Status: cellBadge,
          Region: ({ region, nodes }) => (
            <>
              {region}
              <small>{nodes.length > 6 ? count(nodes.length, 'node') : `Nodes ${nodes.join(', ')}`}</small>
            </>
          ),
          Sessions: ({ sessions }) => number(sessions),
          Load: ({ load_percent, messages_per_minute }) => (
            <>
              {load_percent === 0 && messages_per_minute > 0 ? '<1' : number(load_percent)}%
              <small>{count(messages_per_minute, 'message')} a minute</small>
            </>
          ),
        }}
      />
    </Panel>
  );
}

export function Shards({ cluster }: { cluster: Cluster }): JSX.Element {
  const numbers = shardNumbers(cluster);
  const shards = cluster.places.map((holders, index) => ({
    id: numbers[index] ?? index,
    holders,
    state: replicaState(cluster, holders),
  }));
  const shown = shards.slice(0, shownShardsMax);
  return (
    <Panel title="Shards" text={cluster.moving > 0 && `Moving ${count(cluster.moving, 'shard')} to other nodes.`}>
      <div class="shards" aria-hidden="true">
        {shown.map(({ id, state }) => (
          <span key={id} class={`is-${state}`} title={`Shard ${id}: ${replicaLabels[state]}`} />
        ))}
      </div>
      <p class="pills">
        {(['good', 'warning', 'bad'] as const).map((tone) => {
          const { length } = shards.filter(({ state }) => state === tone);
          return length > 0 && <Badge key={tone} tone={tone}>{`${replicaLabels[tone]}: ${number(length)}`}</Badge>;
        })}
      </p>
      <details>
        <summary>List {shown.length < shards.length ? `the first ${number(shown.length)}` : 'all'} shards</summary>
        <Table
          label="Shards"
          rows={shown}
          columns={{
            Shard: ({ id }) => `Shard ${id}`,
            Nodes: ({ holders }) => holders.join(', '),
            Status: ({ state }) => <Badge tone={state}>{replicaLabels[state]}</Badge>,
          }}
        />
      </details>
    </Panel>
  );
}
