// The guests who have subscribed to pushes in this browser. The list has a database that outlives their stores.
import { Database, result } from './database.js';
import type { Subscriber } from '../platform.js';

const name = 'chasqui-subscribers';

export async function updateSubscribers(change: (all: Subscriber[]) => Subscriber[]): Promise<Subscriber[]> {
  // Most pages never subscribe, and need no such database. Older browsers cannot list theirs.
  const existing = 'databases' in indexedDB ? await indexedDB.databases() : [{ name }];
  if (!existing.some((one) => one.name === name) && change([]).length === 0) return [];
  const database = new Database(name, 1, (created) => void created.createObjectStore('lists'));
  try {
    return await database.run(['lists'], 'readwrite', async (transaction) => {
      const lists = transaction.objectStore('lists');
      const before = (await result(lists.get('all') as IDBRequest<Subscriber[] | undefined>)) ?? [];
      const after = change(before);
      if (after !== before) lists.put(after, 'all');
      return after;
    });
  } finally {
    database.close();
  }
}
