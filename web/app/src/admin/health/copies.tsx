// The shards that nodes are copying from each other.
import type { JSX } from 'preact';

import { age, bytes, number } from '../format.js';
import { Badge, Panel, Table } from '../ui/elements.js';
import type { ShardCopy } from './status.js';

function progress({ source, percent, bytes: received }: ShardCopy): JSX.Element {
  if (source === undefined) return <>Waiting for its turn</>;
  if (percent === undefined) return <>{bytes(received)} received</>;
  return (
    <>
      {number(percent)}%<small>{bytes(received)} received</small>
    </>
  );
}

export function Copies({ copies }: { copies: ShardCopy[] }): JSX.Element | null {
  if (copies.length === 0) return null;
  return (
    <Panel
      title="Copies"
      text="Until its copy is complete, a node cannot stand in for another one that stores the shard."
    >
      <Table
        label="Copies"
        rows={copies.map((copy) => ({ ...copy, id: `${String(copy.process)}-${String(copy.shard)}` }))}
        columns={{
          Shard: ({ shard }) => String(shard),
          To: ({ process, source }) => (
            <>
              Node {process}
              {source !== undefined && <small>from node {source}</small>}
            </>
          ),
          Progress: progress,
          'Time left': ({ remaining_s }) =>
            remaining_s === undefined ? 'Unknown' : `About ${age(1000 * remaining_s)}`,
          Restarts: ({ restarts }) => (restarts > 0 ? <Badge tone="warning">{number(restarts)}</Badge> : 'None'),
        }}
      />
    </Panel>
  );
}
