// Created the folder in sdk.tar.xz with the SDK of commit bb4fb6e, and opens it with the current SDK.
// Usage: bot ACTION STORE SERVER_URL. It prints one JSON object per line.
import { Account, matchRanges, type ChatSettings, type LinkPreview } from '@chasqui/client';

const [action, store, server] = process.argv.slice(2);
const password = 'correct horse battery';
const linkPreview: LinkPreview = { url: 'https://example.org/tides', title: 'Tide table' };

function print(value: object): void {
  console.log(JSON.stringify(value));
}

function printChats(account: Account): void {
  const chats: Record<string, ChatSettings> = {};
  for (const { name, settings } of account.conversations) chats[name] = settings;
  print(chats);
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async register(account) {
    const ana = await account.conversation('ana');
    const message = await ana.send(`See ${linkPreview.url}`, { linkPreview }).until('accepted');
    const group = await account.createGroup({ title: 'Bots', members: ['ana'] });
    await group.send('welcome').until('accepted');
    await account.untilSynced();
    await message.star();
    await ana.pinChat();
    await group.muteNotifications({ exceptMentions: true });
  },

  // Runs without a server, so the message and the settings stay unconfirmed.
  async queue(account) {
    const ana = await account.conversation('ana');
    await ana.send(`Queued: ${linkPreview.url}`, { linkPreview }).until('stored');
    await ana.markUnread();
    await account.conversations.find(({ name }) => name === 'Bots')?.archive();
  },

  async inspect(account) {
    printChats(account);
    print({ sending: account.sending.map(({ text, state }) => ({ text, state })) });
  },

  async sync(account) {
    const onRestored = ({ lostCount }: { lostCount: number }): void => print({ lostCount });
    account.on('restored', onRestored);
    await Promise.all(account.sending.map((message) => message.until('accepted')));
    await account.untilSynced();
    printChats(account);
    for (const message of await account.starredMessages())
      print({ starred: message.number, title: message.linkPreview?.title, at: matchRanges(message.searchText, 'see') });
    let stored = { is_marked_unread: false };
    for (let attempt = 0; attempt < 100 && !stored.is_marked_unread; attempt++) {
      await new Promise((resolve) => setTimeout(resolve, 50)); // the SDK has no event for a confirmed setting
      stored = (await account.api.call('GET', '/v1/conversations/ana/settings')) as typeof stored;
    }
    print({ stored });
    account.off('restored', onRestored);
  },
};

const account = await (action === 'register'
  ? Account.register({ server, handle: 'echo_bot', password, deviceName: 'bot', store })
  : Account.open({ store }));
const isOffline = action === 'queue' || action === 'inspect';
if (isOffline) account.on('error', () => undefined); // close() reports the unsent message
await actions[action](account);
await account.close(isOffline ? { timeoutMs: 0 } : {});
