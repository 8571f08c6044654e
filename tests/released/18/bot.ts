// A program written for the SDK of version 0.4.0. It must compile and run unchanged with every later SDK.
// Usage: bot ACTION STORE SERVER_URL. It prints one JSON object per line.
import {
  Account,
  ChasquiError,
  Group,
  isQuietAt,
  matchRanges,
  parseGroupLink,
  type Call,
  type CallState,
  type ChatSettings,
  type LinkPreview,
  type Message,
  type Setting,
  type Timeline,
  type TokenProvider,
} from '@chasqui/client';

const [action, store, server] = process.argv.slice(2);
const password = 'correct horse battery';
const linkPreview: LinkPreview = { url: 'https://example.org/tides', title: 'Tide table' };

function print(value: object): void {
  console.log(JSON.stringify(value));
}

// The server does not look into files, so text can stand for an image.
function photo(name: string) {
  const rendition = new Blob([`small ${name}`], { type: 'image/jpeg' });
  return { name, type: 'image/jpeg', data: new TextEncoder().encode(`large ${name}`), rendition };
}

function groupOf(account: Account): Group {
  const group = account.conversations.find(({ name }) => name === 'Bots');
  if (!(group instanceof Group)) throw new Error('the group Bots is missing');
  return group;
}

function withText(messages: readonly Message[], text: string): Message {
  const message = messages.find((one) => one.text === text);
  if (!message) throw new Error(`the message "${text}" is missing`);
  return message;
}

async function describe(message: Message): Promise<object> {
  const { number, text, content, isEdited, replyTo } = message;
  const files = [];
  for (const file of message.files) {
    const [data, rendition] = [await file.bytes(), await file.rendition?.bytes()];
    const texts = [data, rendition].map((bytes) => bytes && new TextDecoder().decode(bytes));
    files.push({ name: file.name, type: file.type, data: texts[0], rendition: texts[1] });
  }
  const reactions = message.reactions.map((reaction) => `${reaction.from.handle} ${reaction.text}`);
  return { number, from: message.from.handle, kind: content.kind, text, isEdited, replyTo, reactions, files };
}

function printChats(account: Account): void {
  const chats: Record<string, ChatSettings> = {};
  for (const { name, settings } of account.conversations) chats[name] = settings;
  print(chats);
}

async function reaches(call: Call, state: CallState): Promise<void> {
  if (call.state !== state) await call.once('change', () => call.state === state);
}

async function loaded(timeline: Timeline): Promise<void> {
  if (timeline.snapshot.isLoading) await timeline.once('change', ({ isLoading }) => !isLoading);
}

// Calls a new device of ana's, which answers, receives a signal and hangs up.
async function callAna(account: Account): Promise<void> {
  const ana = await Account.login({ server, handle: 'ana', password, store: `${store}-ana`, skipHistory: true });
  await ana.untilSynced();
  const ringing = ana.once('call');
  const outgoing = await (await account.conversation('ana')).call({ video: true });
  const incoming = await ringing;
  await incoming.answer();
  await reaches(outgoing, 'active');
  await outgoing.sendSignal(Buffer.from('offer'));
  const signal = Buffer.from(incoming.signal ?? (await incoming.once('signal'))).toString();
  await incoming.hangUp();
  await reaches(outgoing, 'ended');
  print({ signal, hasVideo: incoming.hasVideo, isOutgoing: outgoing.isOutgoing, outcome: outgoing.outcome });
  await ana.logOut();
}

async function send(account: Account): Promise<void> {
  const ana = await account.conversation('ana');
  await ana.sendLocation({ latitude: -12.0464, longitude: -77.0428, name: 'Plaza Mayor' }).until('accepted');
  await ana.sendContact({ name: 'Carla', phone: '+51 1 555 0100' }).until('accepted');
  const poll = await ana.sendPoll({ question: 'when?', options: ['now', 'later'] }).until('accepted');
  await poll.vote(1);
  await poll.react('👍');
  await poll.pin();
  const sent = await ana.send('sent', { mentions: ['ana'], replyTo: poll }).until('accepted');
  print({ revise: await sent.revise('edited') });
  print({ withdraw: await sent.withdraw() });
  await account.suspend();
  const waiting = await ana.send('written while suspended').until('stored');
  print({ isOnline: account.isOnline, state: waiting.state });
  await account.resume();
  await waiting.until('accepted');
}

async function show(account: Account): Promise<void> {
  const ana = await account.conversation('ana');
  const timeline = ana.timeline();
  await loaded(timeline);
  await timeline.loadOlder();
  const stop = timeline.subscribe(({ messages, hasOlder }) => print({ last: messages.at(-1)?.text, hasOlder }));
  stop();
  timeline.close();
  const list = account.chatList();
  if (list.snapshot.isLoading) await list.once('change', ({ isLoading }) => !isLoading);
  print({ chats: list.snapshot.conversations.map(({ name }) => name) });
  list.close();
  const { messages, isComplete } = await account.searchPage('tides', { has: 'links', since: new Date('2020-01-01') });
  print({ found: messages.map(({ number }) => number), isComplete });
  print({ calls: (await account.search('', { has: 'calls' })).length });
  const keys = new Set<string>();
  for await (const line of account.export()) keys.add(Object.keys(JSON.parse(line) as object)[0]);
  print({ exported: [...keys].sort() });
}

async function query(account: Account): Promise<void> {
  print({ found: (await account.findPeople('ana, nobody', { directory: false })).map(({ exact }) => exact?.handle) });
  print(await account.api.me());
  print(await Account.serverSettings({ server }));
  const { devices } = await account.request({ case: 'askDevices', value: {} }, 'devices');
  print({ devices: devices.map(({ name }) => name) });
  for (const refused of [() => account.conversation('nobody_here'), () => account.api.beginTotp('a wrong password')]) {
    const error: unknown = await refused().catch((reason: unknown) => reason);
    print(error instanceof ChasquiError ? { code: error.code, reason: error.reason } : {});
  }
}

// A linked device joins and is revoked. Then a guest logs in through a token provider, and reads its group's data.
async function logIn(account: Account): Promise<void> {
  const { link, number } = await account.linkDevice();
  const linked = await Account.loginByLink({ link, store: `${store}-linked`, skipHistory: true });
  await linked.untilSynced();
  const ended = linked.once('ended');
  await account.endDevice((await account.devices()).at(-1)?.number ?? number);
  print({ cause: (await ended).cause });
  await linked.close();
  await Account.forget({ store: `${store}-linked` });

  const body = { scopes: ['embed', 'groups'] };
  const shop = (await account.api.call('POST', '/v1/admin/bots/shop/tokens', { body })) as { token: string };
  const post = async (path: string, members: object): Promise<Record<string, string>> => {
    const headers = { Authorization: `Bearer ${shop.token}` };
    const response = await fetch(server + path, { method: 'POST', headers, body: JSON.stringify(members) });
    return (await response.json()) as Record<string, string>;
  };
  const token: TokenProvider = async () =>
    (await post('/v1/embedded/logins', { external_id: 'v', name: 'Visitor' })).token;
  const visitor = await Account.loginEmbedded({ server, token, store: `${store}-visitor` });
  print({ embedded: (await visitor.facts.profile(visitor.me).refresh()).name });
  const order = { external_id: 'order-7', title: 'Order 7', data: 'paid', members: [visitor.me.handle] };
  const group = await visitor.conversation((await post('/v1/groups', order)).conversation);
  const info = group instanceof Group ? await group.info() : undefined;
  print({ externalId: info?.externalId, data: info?.data });
  await visitor.close();
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async register(account) {
    await account.setProfile({ name: 'Echo Bot' });
    const ana = await account.conversation('ana');
    await (await ana.send('helo').until('accepted')).edit('hello');
    await (await ana.send('a mistake').until('accepted')).delete();
    await ana.send('a photo', { files: [photo('sent.jpg')] }).until('accepted');
    const starred = await ana.send(`See ${linkPreview.url}`, { linkPreview }).until('accepted');
    const group = await account.createGroup({ title: 'Bots', members: ['ana'] });
    await (await group.send('welcome').until('accepted')).pin();
    await group.setEveryoneRole('admin');
    await group.shareLink({ asksApproval: true });
    await group.setRole('ana', 'member').catch(() => undefined); // She has that role, so a refusal is stored.
    await account.untilSynced();
    await starred.star();
    await ana.pinChat();
    await group.muteNotifications({ exceptMentions: true });
    await account.setNickname('ana', 'Boss');
    await account.setSetting({ name: 'reaction_alerts', value: 'off' });
    await account.setPrivacy({ presence: 'nobody' });
    await account.setQuietHours({ periods: [{ days: ['mon'], start: '22:00', end: '07:00' }], timeZone: 'UTC' });
    await account.setDoNotDisturb();
    const { facts } = account;
    for (const fact of [facts.privacy, facts.devices, facts.grants, facts.server, facts.chat(group)])
      await fact.refresh();
    await group.info();
  },

  // Replies to the first message that no earlier run has handled.
  async echo(account) {
    const message = await account.once('message');
    print(await describe(message));
    await message.reply(`echo: ${message.text}`).until('accepted');
  },

  // Receives messages without a listener, so they stay unhandled.
  async receive(account) {
    await account.untilSynced();
  },

  // Runs without a server, so the messages are held and the changes stay pending.
  async queue(account) {
    const ana = await account.conversation('ana');
    await ana.send('queued photo', { files: [photo('queued.jpg')] }).until('stored');
    for (const text of ['withdrawn after', 'typo after']) await ana.send(text).until('stored');
    await ana.markUnread();
    await groupOf(account).setTimer(86_400).until('stored');
    await groupOf(account).archive();
  },

  // Runs without a server. The recorded messages must still be held, so withdrawing and revising them is local.
  async inspect(account) {
    const [group, { facts, quiet }] = [groupOf(account), account];
    const settings: Setting[] = account.settings;
    print({ me: account.me.handle, settings, reactionAlerts: account.getSetting('reaction_alerts') });
    printChats(account);
    print({ ...quiet, untilMs: String(quiet.untilMs), isQuiet: account.isQuiet });
    print({ privacy: facts.privacy.value, chat: facts.chat(group).value, server: facts.server.value });
    print({
      devices: facts.devices.value?.map(({ name }) => name),
      grants: facts.grants.value?.map(({ kind }) => kind),
    });
    const info = await group.storedInfo();
    print({ title: info?.title, everyoneRole: info?.everyoneRole, mayDissolve: group.may('dissolve') });
    print({
      links: group.inviteLinks?.map(({ link, asksApproval, works }) => ({ isKnown: !!link, asksApproval, works })),
    });
    print({ pending: account.pending.map(({ action }) => action).sort() });
    print({ refusals: account.refusals.map(({ action, error }) => ({ action, code: error.code })) });
    print({ withdraw: await withText(account.sending, 'withdrawn after').withdraw() });
    print({ revise: await withText(account.sending, 'typo after').revise('revised after') });
  },

  async sync(account) {
    await Promise.all(account.sending.map((message) => message.until('accepted')));
    await account.untilSynced();
    const [ana, group] = [await account.conversation('ana'), groupOf(account)];
    for (const message of await ana.history({ limit: 50 })) print(await describe(message));
    printChats(account);
    for (const message of await account.starredMessages())
      print({ starred: message.number, title: message.linkPreview?.title, at: matchRanges(message.searchText, 'see') });
    const { title, members } = await group.info();
    print({ title, members: members.map(({ person, role }) => `${person.nickname ?? person.handle} ${role}`).sort() });
    print(await account.facts.chat(group).refresh());
    print({ name: (await account.profile(account.me)).name });
    for (const { id } of account.refusals) await account.dismissRefusal(id);
    print({ refusals: account.refusals.length });
    const link = parseGroupLink(`${server}/#join=${await group.shareLink({ asksApproval: true })}`) ?? '';
    const { memberCount, isMember } = await account.previewGroup(link);
    print({ memberCount, isMember, links: group.inviteLinks?.length });
    await account.endDoNotDisturb();
    print({ isQuiet: ['12', '23'].map((hour) => isQuietAt(account.quiet, Date.parse(`2024-01-01T${hour}:00Z`))) });
    const changed = account.once('setting', ({ value }) => value === '');
    await account.setNickname('ana', '');
    print({ changed: await changed, settings: account.settings });
  },

  // The parts of the SDK that do not depend on the recorded folder.
  async use(account) {
    await account.untilSynced();
    for (const part of [callAna, send, show, query, logIn]) await part(account);
  },
};

const account = await (action === 'register'
  ? Account.register({ server, handle: 'echo_bot', password, deviceName: 'bot', store })
  : Account.open({ store }));
const isOffline = action === 'queue' || action === 'inspect';
if (isOffline) account.on('error', () => undefined); // close() reports the unsent messages
await actions[action](account);
await account.close(isOffline ? { timeoutMs: 0 } : {});
