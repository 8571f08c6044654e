// Accounts follow a server that was restored from a backup.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';

import { Account, type Conversation, type Group, type Message } from '@chasqui/client';

import { backups } from './backups.js';
import { eventually, folderContains, options, sendAll } from './bot_fixture.js';
import { password, Server } from './server.js';

interface Chat {
  server: Server;
  ana: Account;
  bot: Account;
  toBot: Conversation;
  toAna: Conversation;
}

async function startChat(context: TestContext): Promise<Chat> {
  const server = await Server.start({ 'limits.profile': 'bench' });
  context.after(() => server.stop());
  const ana = await server.register('ana');
  await (await server.register('bot')).close();
  const login = { server: server.url, handle: 'bot', password, store: server.store('device'), skipHistory: true };
  const bot = server.use(await Account.login(login));
  const [toBot, toAna] = [await ana.conversation('bot'), await bot.conversation('ana')];
  await Promise.all([toBot.accept(), toAna.accept()]);
  return { server, ana, bot, toBot, toAna };
}

// Returns a growing list of the account's messages, restores and errors.
function record(account: Account): string[] {
  const events: string[] = [];
  account.on('message', ({ text }) => events.push(text));
  account.on('restored', ({ lastNumber, lostCount }) =>
    events.push(`${String(lostCount)} after ${String(lastNumber)}`),
  );
  account.on('error', ({ message }) => events.push(message));
  return events;
}
async function copyIn(conversation: Conversation, { number = 0 }: Message): Promise<Message> {
  await eventually(() => conversation.messages.has(number));
  return conversation.messages.get(number) ?? assert.fail();
}

for (const [method, backUp] of Object.entries(backups)) {
  test(`lost_events_and_their_effects_are_dropped_after_${method}`, options, async (context) => {
    const { server, ana, bot, toBot, toAna } = await startChat(context);
    const events = record(bot);
    const kept = await toBot.send('kept').until('accepted');
    const poll = await toBot.sendPoll({ question: 'When?', options: ['now', 'later'] }).until('accepted');
    await Promise.all([kept.edit('kept edit'), kept.react('👍'), poll.vote(0)]);
    const restore = await backUp(server);
    await Promise.all([kept.edit('lost edit'), kept.react('👎'), poll.vote(1), kept.pin()]);
    const lost = await toBot.send('lost').until('accepted');
    const lostCopy = await copyIn(toAna, lost);
    await Promise.all([lostCopy.markRead(), lostCopy.hide(), lost.until('read')]);
    const unread = await toBot.send('lost too').until('delivered');
    void unread.until('read'); // An abandoned wait must not crash the process.
    const waiting = assert.rejects(unread.until('read'), { code: 'DATA_LOSS' });
    await eventually(() => events.length === 4);

    await Promise.all([bot.once('restored'), restore(), waiting]);
    for (const conversation of [toBot, toAna]) {
      const [text, voted] = [await copyIn(conversation, kept), await copyIn(conversation, poll)];
      await eventually(() => text.text === 'kept edit');
      assert.deepEqual([text.reactions[0]?.text, voted.votes[0]?.options], ['👍', [0]]);
      assert.equal(conversation.last, voted);
      assert.deepEqual((await conversation.standing()).pinned, []);
    }
    const texts = ['6', '7', '8', '9', '10', '11', '12'];
    const reused = (await sendAll(toBot, ...texts))[4] ?? assert.fail();
    await eventually(() => events.includes('12') && toAna.unread === texts.length);
    assert.deepEqual(events.slice(4), ['6 after 5', ...texts]);
    assert.equal((await reused.until('delivered')).state, 'delivered');
    assert.equal(reused.number, lost.number);
    assert.notEqual(reused.id, lost.id);
    assert.equal(reused.id, (await copyIn(toAna, reused)).id);

    assert.deepEqual(
      [lost.isLost, lost.state, lost.text, kept.isLost, reused.isLost],
      [true, 'failed', 'lost', false, false],
    );
    const refused = [
      lost.edit('x'),
      lost.delete(),
      lost.pin(),
      lost.receipts(),
      lostCopy.react('👍'),
      lostCopy.hide(),
      lostCopy.markRead(),
      toAna.history({ after: lostCopy }),
    ];
    await Promise.all(refused.map((call) => assert.rejects(call, { code: 'DATA_LOSS' })));
    assert.throws(() => lostCopy.reply('x'), { code: 'DATA_LOSS' });
    assert.throws(() => toAna.forward(lostCopy), { code: 'DATA_LOSS' });
    assert.equal((await ana.once('restored')).conversation, toBot, 'a late listener is still called');
    await eventually(async () => !(await folderContains(server.store('device'), 'lost too')));
  });

  test(`an_offline_bot_sends_and_receives_everything_once_after_${method}`, options, async (context) => {
    const { server, ana, bot, toBot, toAna } = await startChat(context);
    const atAna = record(ana);
    record(bot);
    await toBot.send('kept').until('delivered');
    const restore = await backUp(server);
    const own = await toAna.send('lost answer').until('delivered');
    const lost = await copyIn(toAna, await toBot.send('lost').until('delivered'));
    await server.kill();
    void own.edit('unsent edit');
    await lost.reply('unsent reply').until('stored');
    await bot.close({ timeoutMs: 0 });
    await restore();
    await sendAll(toBot, '2', '3', '4');

    const unaware = await server.open('device'); // This run has no listeners.
    const reply = await unaware.sending[0]?.until('accepted');
    assert.deepEqual([reply?.number, reply?.replyTo], [6, undefined]);
    await unaware.close();
    for (const expected of [['2 after 1', '2', '3', '4', 'end'], ['end']]) {
      const reopened = await server.open('device');
      const events = record(reopened);
      toBot.send('end');
      await eventually(() => events.includes('end'));
      assert.deepEqual(events, expected);
      await reopened.close();
    }
    await eventually(() => atAna.includes('unsent reply'));
    assert.deepEqual(atAna, ['lost answer', '2 after 1', 'unsent edit', 'unsent reply']);
  });

  test(`a_user_who_signs_up_again_is_reachable_after_${method}`, options, async (context) => {
    const { server, ana } = await startChat(context);
    const restore = await backUp(server);
    const lost = await server.register('carla');
    await Promise.all([ana.once('message'), sendAll(await lost.conversation('ana'), 'lost')]);
    await lost.close();
    await Account.forget({ store: server.store('carla') });
    await Promise.all([ana.once('restored'), restore()]);
    const carla = await server.register('carla');
    await sendAll(await ana.conversation('carla'), 'welcome back');
    assert.equal((await carla.once('message')).text, 'welcome back');
  });

  test(`groups_and_slow_listeners_are_rewound_after_${method}`, options, async (context) => {
    const { server, ana, bot } = await startChat(context);
    const finish = new Map<string, (value?: unknown) => void>();
    bot.on('message', ({ text }) => new Promise((resolve) => finish.set(text, resolve)));
    const group = await ana.createGroup({ title: 'Kept', members: ['bot'] });
    await eventually(() => bot.conversations.some(({ name }) => name === 'Kept'));
    const restore = await backUp(server);
    group.send('lost');
    await group.edit({ title: 'Renamed' });
    const lostGroup = await ana.createGroup({ title: 'Lost', members: ['bot'] });
    await lostGroup.send('unread').until('delivered');
    const [copy, lostCopy] = [await bot.conversation(group.id), (await bot.conversation(lostGroup.id)) as Group];
    await eventually(() => copy.name === 'Renamed' && lostCopy.unread === 1);

    await restore();
    await eventually(() => copy.name === 'Kept' && group.name === 'Kept');
    await eventually(() => !lostCopy.isMember && lostCopy.unread + copy.unread === 0);
    group.send('new');
    await eventually(() => finish.has('new'));
    (finish.get('lost') ?? assert.fail())(); // This must not acknowledge the new message with the same number.
    await bot.close();
    assert.equal((await (await server.open('device')).once('message')).text, 'new');
  });
}
