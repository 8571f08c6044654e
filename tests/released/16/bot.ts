// Created the folder in sdk.tar.xz with the SDK of commit 7ba1b7c, and opens it with the current SDK.
// Usage: bot ACTION STORE SERVER_URL. It prints one JSON object per line.
import { Account, Group, isQuietAt, parseGroupLink, type Call, type CallState } from '@chasqui/client';

const [action, store, server] = process.argv.slice(2);
const password = 'correct horse battery';

function print(value: object): void {
  console.log(JSON.stringify(value));
}

function groupOf(account: Account): Group {
  const group = account.conversations.find(({ name }) => name === 'Bots');
  if (!(group instanceof Group)) throw new Error('the group Bots is missing');
  return group;
}

async function reaches(call: Call, state: CallState): Promise<void> {
  if (call.state !== state) await call.once('change', () => call.state === state);
}

// Calls a new device of ana's, which answers, receives a signal and hangs up.
async function callAna(account: Account): Promise<void> {
  const ana = await Account.login({ server, handle: 'ana', password, store: `${store}-ana` });
  await (await ana.conversation('echo_bot')).send('call me').until('accepted');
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
  await ana.close();
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async register(account) {
    await callAna(account);
    const group = await account.createGroup({ title: 'Bots', members: ['ana'] });
    const welcome = await group.send('welcome').until('accepted');
    await welcome.pin();
    await group.setEveryoneRole('admin');
    await group.shareLink({ asksApproval: true });
    await group.setRole('ana', 'member').catch(() => undefined); // She has that role, so a refusal is stored.
    await account.setPrivacy({ presence: 'nobody' });
    await account.setQuietHours({ periods: [{ days: ['mon'], start: '22:00', end: '07:00' }], timeZone: 'UTC' });
    await account.setDoNotDisturb();
    const { facts } = account;
    for (const fact of [facts.privacy, facts.devices, facts.grants, facts.server, facts.chat(group)])
      await fact.refresh();
    await group.info();
  },

  // Runs without a server, so the change stays pending.
  async queue(account) {
    await groupOf(account).setTimer(86_400).until('stored');
  },

  async inspect(account) {
    const [group, { facts, quiet }] = [groupOf(account), account];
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
    print({ pending: account.pending.map(({ action, survivesRestart }) => ({ action, survivesRestart })) });
    print({ refusals: account.refusals.map(({ action, error }) => ({ action, code: error.code })) });
  },

  async sync(account) {
    await Promise.all(account.sending.map((message) => message.until('accepted')));
    await account.untilSynced();
    const group = groupOf(account);
    print(await account.facts.chat(group).refresh());
    for (const { id } of account.refusals) await account.dismissRefusal(id);
    print({ refusals: account.refusals.length });
    const link = parseGroupLink(`${server}/#join=${await group.shareLink({ asksApproval: true })}`) ?? '';
    const { title, memberCount, isMember } = await account.previewGroup(link);
    print({ title, memberCount, isMember, links: group.inviteLinks?.length });
    await account.endDoNotDisturb();
    print({
      isQuietOnMonday: ['12', '23'].map((hour) => isQuietAt(account.quiet, Date.parse(`2024-01-01T${hour}:00Z`))),
    });
    for (const { content } of await (await account.conversation('ana')).history()) print(content);
  },
};

const account = await (action === 'register'
  ? Account.register({ server, handle: 'echo_bot', password, deviceName: 'bot', store })
  : Account.open({ store }));
const isOffline = action === 'queue' || action === 'inspect';
if (isOffline) account.on('error', () => undefined); // close() reports the unsent change
await actions[action](account);
await account.close(isOffline ? { timeoutMs: 0 } : {});
