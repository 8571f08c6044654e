// How long a confined seller takes to look up its oldest buyer, when it has a chat with each of many buyers.
import type { Server } from '../../sdk/tests/server.js';
import { until } from '../tests/people.js';

const requests = 1_000;

// Returns the median time in milliseconds.
export async function measureGuestLookup(server: Server, chats: number): Promise<number> {
  const handle = `shop${String(chats)}`;
  await server.admin('POST', '/v1/admin/bots', { handle });
  const wanted = { scopes: ['embed', 'groups', 'guests'], confine: true };
  const shop = await until(() =>
    server.admin<{ token: string }>('POST', `/v1/admin/bots/${handle}/tokens`, wanted).catch(() => undefined),
  );
  const logIn = (id: string): Promise<{ token: string; handle: string }> =>
    server.callAs(shop.token, 'POST', '/v1/embedded/logins', { external_id: id });
  const [seller, oldest] = [await logIn('seller'), await logIn('buyer-0')];
  for (let i = 0; i < chats; i++) {
    const members = [seller.handle, (await logIn(`buyer-${String(i)}`)).handle];
    await server.callAs(shop.token, 'POST', '/v1/groups', { title: 'Order', members });
  }
  const times: number[] = [];
  for (let i = 0; i < requests; i++) {
    const began = performance.now();
    await server.callAs(seller.token, 'GET', `/v1/users/${oldest.handle}`);
    times.push(performance.now() - began);
  }
  return times.sort((a, b) => a - b)[requests / 2] ?? 0;
}
