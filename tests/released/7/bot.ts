// Created the folder in sdk.tar.xz with the SDK of commit d4b998b, and opens it with the current SDK.
// Usage: bot ACTION STORE SERVER_URL. It prints one JSON object per line.
import { Account, Group, type Message } from '@chasqui/client';

const [action, store, server] = process.argv.slice(2);
const password = 'correct horse battery';

function print(value: object): void {
  console.log(JSON.stringify(value));
}

function textFile(name: string, text: string) {
  return { name, type: 'text/plain', data: new TextEncoder().encode(text) };
}

async function describe(message: Message): Promise<object> {
  const { number, text, content, isEdited, replyTo } = message;
  const files = [];
  for (const file of content.kind === 'files' ? content.files : [])
    files.push({ name: file.name, type: file.type, data: new TextDecoder().decode(await file.bytes()) });
  const reactions = message.reactions.map((reaction) => `${reaction.from.handle} ${reaction.text}`);
  return { number, from: message.from.handle, kind: content.kind, text, isEdited, replyTo, reactions, files };
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async register(account) {
    await account.setProfile({ name: 'Echo Bot' });
    const ana = await account.conversation('ana');
    await (await ana.send('helo').until('accepted')).edit('hello');
    await (await ana.send('a mistake').until('accepted')).delete();
    await ana.send('a report', { files: [textFile('report.txt', 'all is well')] }).until('accepted');
    const group = await account.createGroup({ title: 'Bots', members: ['ana'] });
    await group.send('welcome').until('accepted');
  },

  // Replies to the first message that no earlier run has handled.
  async echo(account) {
    const message = await account.once('message');
    print(await describe(message));
    await message.reply(`echo: ${message.text}`).until('accepted');
  },

  // Runs without a server, so both messages stay in the outbox.
  async queue(account) {
    const ana = await account.conversation('ana');
    ana.send('queued text');
    ana.send('queued file', { files: [textFile('queued.txt', 'stored in the SDK folder')] });
    await new Promise((resolve) => setTimeout(resolve, 1000)); // the SDK has no event for "stored locally"
  },

  async inspect(account) {
    const sending = account.sending.map(({ text, state }) => ({ text, state }));
    print({ me: account.me.handle, conversations: account.conversations.length, sending });
  },

  async flush(account) {
    await Promise.all(account.sending.map((message) => message.until('accepted')));
  },

  async read(account) {
    await account.untilSynced();
    for (const message of await (await account.conversation('ana')).history({ limit: 50 }))
      print(await describe(message));
    for (const group of account.conversations) {
      if (!(group instanceof Group)) continue;
      const { title, members } = await group.info();
      print({ title, members: members.map(({ person, role }) => `${person.handle} ${role}`).sort() });
    }
    print({ name: (await account.profile(account.me)).name });
    print({ devices: (await account.devices()).map(({ number, name }) => ({ number, name })) });
  },
};

const account = await (action === 'register'
  ? Account.register({ server, handle: 'echo_bot', password, deviceName: 'bot', store })
  : Account.open({ store }));
await actions[action](account);
await account.close();
