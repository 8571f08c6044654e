// Puts the accounts of a test into different cells.
import { until } from '../../harness/node/until.mjs';
import { Operator } from './client.ts';
import type { Server } from './server.ts';

// Existing accounts stay in cell 0, and all later ones are created in cell 1.
export async function switchToNewCell(nodes: [Server, ...Server[]]): Promise<void> {
  const operator = new Operator(nodes[0]);
  await until('the cell is added', async () => (await operator.attempt('add_cell', { cell: 1, shards: 2 })).ok);
  await until('cell 0 is closed', async () => (await operator.attempt('close_cell', { cell: 0 })).ok);
  for (const node of nodes) {
    await until(`${node.name} knows both cells`, async () => {
      const { cells } = await new Operator(node).call('get_cluster');
      return cells.map(({ state }) => state).join() === 'closed,open';
    });
  }
}
