// Created the folder in sdk.tar.xz with the SDK of commit 2010b4b, and opens it with the current SDK.
// Usage: bot ACTION STORE SERVER_URL. It prints one JSON object per line.
import { Account, type Message, type Setting } from '@chasqui/client';

const [action, store, server] = process.argv.slice(2);

function print(value: object): void {
  console.log(JSON.stringify(value));
}

function withText(messages: readonly Message[], text: string): Message {
  const message = messages.find((one) => one.text === text);
  if (!message) throw new Error(`the message "${text}" is missing`);
  return message;
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async register(account) {
    await (await account.conversation('ana')).send('hello').until('accepted');
    await account.setNickname('ana', 'Boss');
    await account.setSetting({ name: 'reaction_alerts', value: 'off' });
    await account.untilSynced();
  },

  // Runs without a server, so the messages are held.
  async queue(account) {
    const [chat] = account.conversations;
    for (const text of ['withdrawn before', 'typo before', 'withdrawn after', 'typo after'])
      await chat.send(text).until('stored');
    print({ withdraw: await withText(account.sending, 'withdrawn before').withdraw() });
    print({ revise: await withText(account.sending, 'typo before').revise('revised before') });
  },

  // Runs without a server. The recorded messages must still be held, so both changes are local.
  async inspect(account) {
    const settings: Setting[] = account.settings;
    print({ settings, reactionAlerts: account.getSetting('reaction_alerts') });
    print({ sending: account.sending.map(({ text, isBeingWithdrawn }) => ({ text, isBeingWithdrawn })) });
    print({ withdraw: await withText(account.sending, 'withdrawn after').withdraw() });
    print({ revise: await withText(account.sending, 'typo after').revise('revised after') });
  },

  async sync(account) {
    await Promise.all(account.sending.map((message) => message.until('accepted')));
    await account.untilSynced();
    const chat = await account.conversation('ana');
    const hello = withText(await chat.history(), 'hello');
    for (const { from, text, number } of hello.reactionEvents) {
      print({ from: from.handle, nickname: from.nickname, isGuest: from.isGuest ?? false, text, number });
      await chat.markRead(number);
    }
    const changed = account.once('setting', ({ value }) => value === '');
    await account.setNickname('ana', '');
    print({ changed: await changed, settings: account.settings });
  },
};

const account = await (action === 'register'
  ? Account.register({ server, handle: 'echo_bot', password: 'correct horse battery', deviceName: 'bot', store })
  : Account.open({ store }));
const isOffline = action === 'queue' || action === 'inspect';
if (isOffline) account.on('error', () => undefined); // close() reports the unsent messages
await actions[action](account);
await account.close(isOffline ? { timeoutMs: 0 } : {});
