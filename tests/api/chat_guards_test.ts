// Tries each guard of a conversation over every route that reaches it, first without its condition and then with it.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { until } from '../harness/node/until.mjs';
import { bodyOf, Client, Operator } from './harness/client.ts';
import { createUpload, sendFile } from './harness/files.ts';
import { Audience, changeGroup } from './harness/frames.ts';
import {
  About,
  assertEachRoute,
  type CodeName,
  codeOf,
  fileRoutes,
  frame,
  Gate,
  GroupRole,
  idBytes,
  newChatBot,
  type Payload,
  sendFrame,
  setGate,
} from './harness/routes.ts';
import { Server } from './harness/server.ts';
import { newHandle, newUser, type User } from './harness/users.ts';

const server = await Server.start({ 'accounts.directory': true });
const operator = new Operator(server);
const [owner, member, outsider] = [await newUser(server), await newUser(server), await newUser(server)];
const [person, bot] = [await newUser(server), await newChatBot(server)];

// ------------------------------------------------------------------------------------------------- Writing to a group

// A group of the owner, the member and the actor. `seq` is a message of the actor.
interface Scene {
  actor: User;
  conversation: string;
  seq: number;
  text: string;
}
type Condition = (scene: Scene) => Promise<unknown>;
type Change = Parameters<typeof changeGroup>[2];
type Action = (scene: Scene) => { payload?: Payload; http: () => Promise<unknown>; hook?: () => Promise<unknown> };

const change = (what: Change): Payload => ({ content: { case: 'change', value: { what } } });
const about = (kind: About, seq: number, text?: string): Payload => ({
  about: { kind, seq: BigInt(seq) },
  content: text === undefined ? undefined : { case: 'text', value: text },
});

const options = ['Now', 'Later'];
const actions = {
  send: ({ actor, conversation, text }) => ({
    payload: { content: { case: 'text', value: text } },
    http: () => actor.send(conversation, text),
    hook: () => new Client(server).call('post_hook', { token: hooks.get(conversation) ?? '', text }),
  }),
  reply: ({ actor, conversation, seq, text }) => ({
    payload: about(About.REPLY, seq, text),
    http: () => actor.call('send_message', { to: conversation, text, reply_to: seq }),
  }),
  edit: ({ actor, conversation, seq, text }) => ({
    payload: about(About.EDIT, seq, text),
    http: () => actor.call('edit_message', { conversation, seq, text }),
  }),
  react: ({ actor, conversation, seq, text }) => ({
    payload: about(About.REACTION, seq, text),
    http: () => actor.call('set_reaction', { conversation, seq, text }),
  }),
  delete: ({ actor, conversation, seq }) => ({
    payload: about(About.DELETION, seq),
    http: () => actor.call('delete_message', { conversation, seq }),
  }),
  poll: ({ actor, conversation, text }) => ({
    payload: { content: { case: 'poll', value: { question: text, options } } },
    http: () => actor.call('send_poll', { to: conversation, question: text, options }),
  }),
  vote: ({ actor, conversation, seq }) => ({
    payload: { about: { kind: About.VOTE, seq: BigInt(seq) }, votes: [1] },
    http: () => actor.call('set_vote', { conversation, seq, votes: [1] }),
  }),
  pin: ({ actor, conversation, seq }) => ({
    payload: about(About.PIN, seq),
    http: () => actor.call('pin_message', { conversation, seq }),
  }),
  timer: ({ actor, conversation }) => ({
    payload: { content: { case: 'timer', value: { seconds: 86_400 } } },
    http: () => actor.call('set_timer', { conversation, timer_s: 86_400 }),
  }),
  upload: ({ actor, conversation }) => ({ http: () => createUpload(actor, conversation, 'x').then(bodyOf) }),
  rename: ({ actor, conversation, text }) => ({
    payload: change({ case: 'edit', value: { title: text } }),
    http: () => actor.call('edit_group', { conversation, title: text }),
  }),
  add: ({ actor, conversation }) => ({
    payload: change({ case: 'add', value: { users: [BigInt(outsider.id)] } }),
    http: () => actor.call('add_members', { conversation, users: [outsider.handle] }),
  }),
  remove: ({ actor, conversation }) => ({
    payload: change({ case: 'remove', value: { user: BigInt(member.id) } }),
    http: () => actor.call('remove_member', { conversation, user: member.handle }),
  }),
  promote: ({ actor, conversation }) => ({
    payload: change({ case: 'setRole', value: { user: BigInt(member.id), role: GroupRole.ADMIN } }),
    http: () => actor.call('set_member_role', { conversation, user: member.handle, role: 'admin' }),
  }),
  permit: ({ actor, conversation }) => ({
    payload: change({ case: 'setPermissions', value: { historyToNewcomers: true } }),
    http: () =>
      actor.call('set_group_permissions', {
        conversation,
        send: 'member',
        edit: 'member',
        add: 'member',
        history_to_newcomers: true,
      }),
  }),
  link: ({ actor, conversation }) => ({
    payload: change({ case: 'createLink', value: { secretHash: new Uint8Array(32) } }),
    http: () => actor.call('create_group_link', { conversation }),
  }),
  unban: ({ actor, conversation }) => ({
    payload: change({ case: 'liftBan', value: { user: BigInt(outsider.id) } }),
    http: () => actor.call('lift_ban', { conversation, user: outsider.handle }),
  }),
  dissolve: ({ actor, conversation }) => ({
    payload: change({ case: 'deleteGroup', value: {} }),
    http: () => actor.call('delete_group', { conversation }),
  }),
} satisfies Record<string, Action>;

const byOwner =
  (what: (scene: Scene) => Change, lastsMs = 0): Condition =>
  async (scene) =>
    assert(await changeGroup(owner, scene.conversation, what(scene), lastsMs));
const role =
  (name: 'member' | 'admin' | 'owner', user?: User): Condition =>
  ({ actor, conversation }) =>
    owner.call('set_member_role', { conversation, user: (user ?? actor).handle, role: name });
const text =
  (value: string): Condition =>
  (scene) =>
    Promise.resolve((scene.text = value));
const onlyAdmins = (may: string) => byOwner(() => ({ case: 'setPermissions', value: { [may]: GroupRole.ADMIN } }));
const removed = byOwner(({ actor }) => ({ case: 'remove', value: { user: BigInt(actor.id) } }));
const muted = byOwner(({ actor }) => ({ case: 'mute', value: { user: BigInt(actor.id) } }), 3_600_000);
const banned = byOwner(() => ({ case: 'remove', value: { user: BigInt(outsider.id), ban: true } }));
const erased: Condition = ({ conversation, seq }) => owner.call('delete_message', { conversation, seq });
const foreign: Condition = async (scene) => (scene.seq = (await member.send(scene.conversation, 'theirs')).seq);
const polled: Condition = async (scene) =>
  (scene.seq = (await scene.actor.call('send_poll', { to: scene.conversation, question: 'When?', options })).seq);
const handedBack: Condition = ({ actor, conversation }) =>
  actor.call('set_member_role', { conversation, user: owner.handle, role: 'owner' });

// The columns: the actions that the guard refuses, its code, its condition, and what both attempts need first.
const writeGuards: Record<string, [(keyof typeof actions)[], CodeName, Condition, ...Condition[]]> = {
  a_former_member: [
    ['send', 'edit', 'delete', 'poll', 'pin', 'timer', 'upload', 'rename', 'add'],
    'PERMISSION_DENIED',
    removed,
  ],
  a_muted_member: [['send', 'edit', 'react', 'poll', 'pin'], 'PERMISSION_DENIED', muted],
  a_muted_voter: [['vote'], 'PERMISSION_DENIED', muted, polled],
  the_permission_to_send: [['send', 'edit', 'react'], 'PERMISSION_DENIED', onlyAdmins('send')],
  the_permission_to_edit: [['rename', 'pin', 'timer'], 'PERMISSION_DENIED', onlyAdmins('edit')],
  the_permission_to_add: [['add'], 'PERMISSION_DENIED', onlyAdmins('add')],
  a_ban: [['add'], 'PERMISSION_DENIED', banned],
  an_edit_of_another_author: [['edit'], 'PERMISSION_DENIED', foreign, role('admin')],
  the_role_of_admin: [
    ['delete', 'remove', 'permit', 'link'],
    'PERMISSION_DENIED',
    role('member'),
    role('admin'),
    foreign,
  ],
  the_role_that_lifts_a_ban: [['unban'], 'PERMISSION_DENIED', role('member'), role('admin'), banned],
  a_target_of_equal_role: [['remove'], 'PERMISSION_DENIED', role('admin', member), role('admin')],
  the_role_of_owner: [['promote', 'dissolve'], 'PERMISSION_DENIED', handedBack, role('owner')],
  a_deleted_message: [['edit', 'react', 'pin'], 'FAILED_PRECONDITION', erased],
  a_deleted_poll: [['vote'], 'FAILED_PRECONDITION', erased, polled],
  an_edit_of_a_poll: [['edit'], 'FAILED_PRECONDITION', polled],
  a_line_break: [['react'], 'INVALID_ARGUMENT', text('a\nb')],
  an_empty_text: [['send', 'edit', 'poll', 'rename'], 'INVALID_ARGUMENT', text('')],
  a_nul_character: [['reply', 'edit', 'rename'], 'INVALID_ARGUMENT', text('a\0b')], // A webhook removes it instead.
};

const hooks = new Map<string, string>(); // tokens by conversation
const writeRoutes = ['websocket', 'http', 'bot', 'hook'] as const;
type WriteRoute = (typeof writeRoutes)[number];

async function newScene(route: WriteRoute, conditions: Condition[] = []): Promise<Scene> {
  const actor = route === 'hook' ? await newChatBot(server) : route === 'bot' ? bot : person;
  const conversation = await owner.createGroup(member, actor);
  if (route === 'hook')
    hooks.set(conversation, (await operator.call('create_hook', { user: actor.handle, to: conversation })).token);
  const scene = { actor, ...(await actor.send(conversation, 'mine')), text: 'hi' };
  for (const condition of conditions) await condition(scene);
  return scene;
}

// Returns undefined if the route does not offer the action.
function requestOver(route: WriteRoute, action: Action, scene: Scene): (() => Promise<unknown>) | undefined {
  const { payload, http, hook } = action(scene);
  if (route === 'websocket') return payload && (() => sendFrame(scene.actor, scene.conversation, payload));
  return route === 'hook' ? hook : http;
}

function write(route: WriteRoute, action: Action, scene: Scene): Promise<string> {
  return codeOf((requestOver(route, action, scene) ?? assert.fail(`${route} lacks this action`))());
}

const routesOf = (action: Action): WriteRoute[] =>
  writeRoutes.filter((route) => requestOver(route, action, { actor: person, conversation: '', seq: 0, text: '' }));

for (const [guard, [names, code, condition, ...needs]] of Object.entries(writeGuards)) {
  test(`every_route_applies_the_rule_about_${guard}`, async () => {
    for (const name of names) {
      for (const route of routesOf(actions[name])) {
        const without = await write(route, actions[name], await newScene(route, needs));
        const guarded = await write(route, actions[name], await newScene(route, [...needs, condition]));
        assert.deepEqual([without, guarded], ['OK', code], `${name} over ${route}`);
      }
    }
  });
}

// ------------------------------------------------------------------------------------------------- Reading a message

type Message = Awaited<ReturnType<typeof sendFile>> & { conversation: string };
const succeeds = async (request: Promise<unknown>) => (await codeOf(request)) === 'OK';
const shows = async (content: Promise<unknown>) => (await succeeds(content)) && Boolean(await content);

// Each returns whether the reader gets the message's caption or file.
const readRoutes: Record<string, (reader: User, message: Message) => Promise<boolean>> = {
  history_frame: (reader, { conversation }) =>
    shows(
      frame(reader, { case: 'history', value: { conversation: idBytes(conversation) } }, 'history').then(({ events }) =>
        events.some(({ body }) => body.case === 'payload' && Buffer.from(body.value).includes('caption')),
      ),
    ),
  list_messages: (reader, { conversation }) => shows(reader.texts(conversation).then((all) => all.includes('caption'))),
  search_messages: (reader, { conversation, seq }) =>
    shows(
      reader
        .list('search_messages', { q: 'caption' })
        .then((all) => all.some((one) => one.conversation === conversation && one.seq === seq)),
    ),
  get_message: (reader, { conversation, seq }) =>
    shows(reader.call('get_message', { conversation, seq }).then((event) => event.text)),
  count_reactions: (reader, { conversation, seq }) => succeeds(reader.call('count_reactions', { conversation, seq })),
  create_report: (reader, { conversation, seq }) => succeeds(reader.call('create_report', { conversation, seq })),
};
for (const [name, get] of Object.entries(fileRoutes))
  readRoutes[name] = (reader, { url }) => succeeds(get(reader, url));
const personOnly = ['history_frame', 'create_report'];

const post = async (conversation: string, author = member): Promise<Message> => ({
  conversation,
  ...(await sendFile(author, conversation, newHandle('file'))),
});

// Each posts a message that the reader must not get if `applies` is true.
const readGuards: Record<string, (reader: User, applies: boolean) => Promise<Message>> = {
  from_a_group_of_others: async (reader, applies) => post(await owner.createGroup(member, applies ? outsider : reader)),
  from_before_joining: async (reader, applies) => {
    const conversation = await owner.createGroup(member);
    await changeGroup(owner, conversation, { case: 'setPermissions', value: { historyToNewcomers: !applies } });
    const message = await post(conversation);
    await owner.call('add_members', { conversation, users: [reader.handle] });
    return message;
  },
  from_after_a_removal: async (reader, applies) => {
    const conversation = await owner.createGroup(member, reader);
    const earlier = applies ? undefined : await post(conversation);
    await owner.call('remove_member', { conversation, user: reader.handle });
    return earlier ?? post(conversation);
  },
  that_its_author_has_deleted: async (reader, applies) => {
    const { conversation, seq, url } = await post(await owner.createGroup(member, reader));
    if (applies) await member.call('delete_message', { conversation, seq });
    return { conversation, seq, url };
  },
  that_a_moderator_has_deleted: async (reader, applies) => {
    const { conversation, seq, url } = await post(await owner.createGroup(member, reader));
    const { id } = await owner.call('create_report', { conversation, seq });
    await operator.call('resolve_report', { id, delete_message: applies });
    return { conversation, seq, url };
  },
  from_a_blocked_user: async (reader, applies) => {
    const author = await newUser(server);
    if (applies) await setGate(reader, author, Gate.BLOCKED);
    return post((await author.call('get_profile', { user: reader.handle })).conversation, author);
  },
};

for (const [guard, arrange] of Object.entries(readGuards)) {
  test(`no_route_shows_a_message_${guard}`, async () => {
    for (const reader of guard === 'from_a_blocked_user' ? [person] : [person, bot]) {
      const [open, guarded] = [await arrange(reader, false), await arrange(reader, true)];
      for (const [route, gets] of Object.entries(readRoutes)) {
        if (reader === bot && personOnly.includes(route)) continue;
        const results = [await gets(reader, open), await gets(reader, guarded)];
        assert.deepEqual(results, [true, false], `${route} as ${reader.handle}`);
      }
    }
  });
}

// ------------------------------------------------------------------------------------------------ Privacy and blocks

type Privacy = (user: User, other: User) => Promise<unknown>;
const setPrivacy = (value: object) => (user: User) => frame(user, { case: 'setPrivacy', value }, 'privacySet');
const block: Privacy = (user, other) => setGate(user, other, Gate.BLOCKED);
const blockOverHttp: Privacy = (user, other) => user.call('block_user', { conversation: other.handle });

// Each route returns whether something about a new user has reached `other`, who is not their contact.
function testPrivacy(
  subject: string,
  conditions: Record<string, Privacy>,
  routes: Record<string, [other: User, (user: User, other: User, impose: () => Promise<unknown>) => Promise<boolean>]>,
): void {
  for (const [name, condition] of Object.entries(conditions)) {
    const attempt = async ([other, reaches]: (typeof routes)[string]) => {
      const [open, guarded] = [await newUser(server), await newUser(server)];
      const without = await reaches(open, other, () => Promise.resolve());
      return [without, await reaches(guarded, other, () => condition(guarded, other))];
    };
    test(`${subject}_follows_${name}_on_every_route`, () => assertEachRoute(routes, attempt, [true, false]));
  }
}

const nameBy =
  (look: (other: User, user: User, name: string) => Promise<boolean>) =>
  async (user: User, other: User, impose: () => Promise<unknown>) => {
    const name = `${newHandle('Quispe').replace('_', '')}x`;
    await user.call('edit_profile', { name });
    await impose();
    return look(other, user, name);
  };
const inProfile = nameBy(async (other, { handle }, name) => {
  return (await other.call('get_profile', { user: handle })).name === name;
});
const inDirectory = nameBy(async (other, user, name) => {
  const entry = (await other.list('search_directory', { q: user.handle })).find(({ id }) => id === user.id);
  return (entry ?? assert.fail('the username is always found')).name === name;
});
const inLookup = nameBy(async (other, { handle }, name) => {
  return (await frame(other, { case: 'lookup', value: { handle } }, 'profile')).name === name;
});
const byName = nameBy(async (other, _, q) => (await other.list('search_directory', { q })).length > 0);

testPrivacy(
  'a_display_name',
  { its_privacy_setting: setPrivacy({ profile: Audience.CONTACTS }), a_block: block },
  {
    lookup_frame: [person, inLookup],
    get_profile: [person, inProfile],
    get_profile_as_bot: [bot, inProfile],
    directory_entry: [person, inDirectory],
    search_by_name: [person, byName],
    search_by_name_as_bot: [bot, byName],
  },
);

const joinsBy =
  (add: (other: User, user: User) => Promise<string>) =>
  async (user: User, other: User, impose: () => Promise<unknown>) => {
    await impose();
    return user.id in (await other.roles(await add(other, user)));
  };
const byCreation = joinsBy((other, user) => other.createGroup(user));
const byAddition = joinsBy(async (other, { handle }) => {
  return (await other.call('add_members', { conversation: await other.createGroup(), users: [handle] })).conversation;
});
const byFrame = joinsBy(async (other, { id }) => {
  const conversation = await owner.createGroup(other);
  await sendFrame(other, conversation, change({ case: 'add', value: { users: [BigInt(id)] } }));
  return conversation;
});

testPrivacy(
  'an_addition_to_a_group',
  { its_privacy_setting: setPrivacy({ adds: Audience.CONTACTS }), a_block: block, a_block_over_http: blockOverHttp },
  {
    send_frame: [person, byFrame],
    create_group: [person, byCreation],
    create_group_as_bot: [bot, byCreation],
    add_members: [person, byAddition],
    add_members_as_bot: [bot, byAddition],
  },
);

async function inReceiptsFrame(sender: User, conversation: string): Promise<boolean> {
  const request = { case: 'askReceipts', value: { conversation: idBytes(conversation), seq: 1n } } as const;
  return (await frame(sender, request, 'receiptsOf')).members.some((receipt) => receipt.read);
}
const inReceipts = async (sender: User, conversation: string) =>
  (await sender.call('get_receipts', { conversation, seq: 1 })).members.some((receipt) => receipt.is_read);
const receiptBy =
  (read: (user: User, conversation: string) => Promise<unknown>, isShown = inReceiptsFrame) =>
  async (user: User, other: User, impose: () => Promise<unknown>) => {
    const { conversation } = await other.send(user.handle, 'hi');
    await setGate(user, other, Gate.OPEN);
    await impose();
    await read(user, conversation);
    return isShown(other, conversation);
  };
const acknowledge = (user: User, conversation: string) =>
  frame(user, { case: 'ack', value: { conversation: idBytes(conversation), readSeq: 1n } }, 'acked');

testPrivacy(
  'a_read_receipt',
  {
    its_privacy_setting: setPrivacy({ readReceipts: false }),
    a_message_request: (user, other) => setGate(user, other, Gate.REQUEST),
    a_block: block,
  },
  {
    ack_frame: [person, receiptBy(acknowledge)],
    get_receipts: [person, receiptBy(acknowledge, inReceipts)],
    mark_read: [person, receiptBy((user, conversation) => user.call('mark_read', { conversation, seq: 1 }))],
    clear_chat: [person, receiptBy((user, conversation) => user.call('clear_chat', { conversation }))],
  },
);

// -------------------------------------------------------------------------------------------------------------- Time

test('the_edit_window_and_a_timer_end_on_every_route', async () => {
  const edits: [WriteRoute, Scene][] = [];
  for (const route of routesOf(actions.edit)) edits.push([route, await newScene(route)]);
  const conversation = await owner.createGroup(member, person);
  await sendFrame(member, conversation, { content: { case: 'timer', value: { seconds: 600 } } });
  const message = await post(conversation);
  await assertEachRoute(readRoutes, (gets) => gets(person, message), true);

  await server.restart({}, 16 * 60);
  for (const [route, scene] of edits)
    assert.equal(await write(route, actions.edit, scene), 'FAILED_PRECONDITION', route);
  await until('the message expires', async () => !(await person.texts(conversation)).length);
  await assertEachRoute(readRoutes, (gets) => gets(person, message), false);
});
