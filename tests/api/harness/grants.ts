// Issues and uses each kind of grant. The names are those of the table in docs/operating/access.md.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';

import { until } from '../../harness/node/until.mjs';
import { ApiError, Client, Operator } from './client.ts';
import type { Endpoint } from './endpoint.ts';
import { download, sendFile, signLink } from './files.ts';
import { addDevice, ask, Audience, changeGroup, hashBytes, newLink, redeemLink } from './frames.ts';
import { signOn } from './provider.ts';
import type { Server } from './server.ts';
import {
  logInEmbedded,
  newAdmin,
  newBot,
  newHandle,
  newToken,
  newUser,
  password,
  register,
  type User,
} from './users.ts';

// The server must require invitations, must not create accounts at single sign-on, and must allow the endpoint.
export interface Place {
  server: Server;
  endpoint: Endpoint;
  clockShiftS: number;
}

export interface Options {
  isIssuedByToken?: boolean;
  needsPassword?: boolean; // A provisioned account has none.
}

export interface Grant {
  issuer: User;
  account?: string; // the handle of the account that it gives access to
  group?: { conversation: string; owner: User };
  // Uses the grant once. Pass the result that you expect, because a delivery can only be awaited.
  works(isExpected: boolean): Promise<boolean>;
  revoke?(): Promise<unknown>;
}

// What the issuer states, where the table says so.
export const statedUses = 2;
export const statedLifetimeS = 86_400;

// A refusal of the grant means false. Any other failure fails the test.
export async function isAccepted(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (error instanceof ApiError && (error.status === 401 || error.status === 403)) return false;
    throw error;
  }
}

async function newIssuer({ server }: Place, { isIssuedByToken }: Options): Promise<User> {
  const admin = await newAdmin(server);
  return isIssuedByToken ? newBot(admin, ['admin']) : admin;
}

const newBotAccount = async (server: Server) =>
  (await new Operator(server).call('create_bot', { handle: newHandle('bot') })).handle;
const revokeDevice = ({ server, handle, device }: User) =>
  new Operator(server).call('revoke_device', { user: handle, device });

// Returns a function that posts to a group of `member`. The sender is a bot, whose token never expires.
async function newGroupWith(
  server: Server,
  member: string,
): Promise<{ conversation: string; post: () => Promise<unknown> }> {
  const sender = await newBot(new Operator(server), ['groups', 'messages:write']);
  const { conversation } = await sender.call('create_group', { title: 'Team', members: [member] }, randomUUID());
  return { conversation, post: () => sender.send(conversation, 'hi') };
}

// The issuer is an admin of the group, but not its owner. The owner is a bot, whose token never expires.
async function newGroupIssuer(server: Server): Promise<Required<Pick<Grant, 'issuer' | 'group'>>> {
  const [owner, issuer] = [await newBot(new Operator(server), ['groups']), await newUser(server)];
  const conversation = await owner.createGroup(issuer);
  await owner.call('set_member_role', { conversation, user: issuer.handle, role: 'admin' });
  return { issuer, group: { conversation, owner } };
}

function botToken(scopes: string[], use: (token: User) => Promise<unknown>) {
  return async (place: Place, options: Options): Promise<Grant> => {
    const issuer = await newIssuer(place, options);
    const token = await newToken(issuer, await newBotAccount(place.server), scopes);
    const works = () => isAccepted(use(token));
    return { issuer, account: token.handle, works, revoke: () => revokeDevice(token) };
  };
}

export function resetLink(server: Server, issuer: User, account: { id: string; handle: string }, token: string): Grant {
  return {
    issuer,
    account: account.handle,
    works: () => isAccepted(new Client(server).call('reset_password', { token, password })),
    revoke: () => new Operator(server).call('revoke_grant', { id: `reset_link.${account.id}` }),
  };
}

export const issuers: Record<string, (place: Place, options: Options) => Promise<Grant>> = {
  async Device({ server }) {
    const issuer = await newUser(server);
    const device = await addDevice(issuer);
    assert(device);
    return {
      issuer,
      account: issuer.handle,
      works: () => isAccepted(device.call('get_me')),
      revoke: () => revokeDevice(device),
    };
  },

  async 'Device link'({ server }) {
    const issuer = await newUser(server);
    const link = await newLink(issuer);
    const works = async () => (await (await redeemLink(link))?.call('get_me'))?.id === issuer.id;
    return { issuer, account: issuer.handle, works, revoke: () => revokeDevice(link) };
  },

  async 'Push subscription'({ server, endpoint }) {
    const issuer = await newUser(server);
    const { post } = await newGroupWith(server, issuer.handle);
    await until('the creation cannot notify any more', async () => (await issuer.list('list_conversations')).length);
    const inbox = await endpoint.subscribeToPush(issuer);
    const works = (isExpected: boolean) => inbox.isReachedBy(post, isExpected);
    return { issuer, account: issuer.handle, works, revoke: () => issuer.call('delete_push') };
  },

  async 'Signed file link'({ server }) {
    const issuer = await newUser(server);
    const url = await signLink(issuer, (await sendFile(issuer, await issuer.createGroup(), 'minutes')).url);
    return { issuer, account: issuer.handle, works: () => isAccepted(download(new Client(server), url)) };
  },

  async 'Linked identity'(place, options) {
    const { server } = place;
    const [issuer, operator, sub] = [await newIssuer(place, options), new Operator(server), randomUUID()];
    const invitation = options.needsPassword && (await operator.call('create_invitation')).link?.token;
    const { handle } = invitation ? await register(server, { invitation }) : await newUser(server);
    await issuer.call('link_identity', { user: handle, subject: sub });
    const logIn = async () => {
      const iat = Math.floor(Date.now() / 1000) + place.clockShiftS;
      assert.equal((await signOn(server, { sub, iat, exp: iat + 300 })).handle, handle);
    };
    return {
      issuer,
      account: handle,
      works: () => isAccepted(logIn()),
      revoke: () => operator.call('unlink_identity', { user: handle }),
    };
  },

  async 'Reset link'(place, options) {
    const [issuer, account] = [await newIssuer(place, options), await newUser(place.server)];
    return resetLink(place.server, issuer, account, (await issuer.call('issue_reset', { user: account.handle })).token);
  },

  async 'Sign-up invitation'(place, options) {
    const issuer = await newIssuer(place, options);
    const { id, link } = await issuer.call('create_invitation', {
      max_uses: statedUses,
      expires_in_s: statedLifetimeS,
    });
    const works = () => isAccepted(register(place.server, { invitation: link?.token }));
    return { issuer, works, revoke: () => new Operator(place.server).call('revoke_invitation', { id }) };
  },

  'Bot token with `admin`': botToken(['admin'], (token) => token.call('get_retention')),
  'Bot token with `embed`': botToken(['embed'], logInEmbedded),
  'Bot token with `scim`': botToken(['scim'], (token) => token.call('get_scim_features')),
  'Other bot token': botToken(['messages:read'], (token) => token.call('list_conversations')),

  // The issuer is the administrator behind the application's token, except where the event is about that token.
  async 'Embedded login'({ server }, { isIssuedByToken }) {
    const admin = await newAdmin(server);
    const application = await newBot(admin, ['embed']);
    const login = await logInEmbedded(application);
    const works = async () => {
      const isConnected = (await ask(login, { case: 'askDevices', value: {} })).case === 'devices';
      assert.equal(await isAccepted(login.call('get_me')), isConnected, 'HTTP and the WebSocket must agree');
      return isConnected;
    };
    return {
      issuer: isIssuedByToken ? application : admin,
      account: login.handle,
      works,
      revoke: () => revokeDevice(login),
    };
  },

  async 'Incoming webhook'(place, options) {
    const { server } = place;
    const [issuer, user] = [await newIssuer(place, options), await newBotAccount(server)];
    const { id, token } = await issuer.call('create_hook', {
      user,
      to: (await newGroupWith(server, user)).conversation,
    });
    return {
      issuer,
      account: user,
      works: () => isAccepted(new Client(server).call('post_hook', { token, text: 'hi' })),
      revoke: () => new Operator(server).call('revoke_device', { user, device: id }),
    };
  },

  async 'Outgoing webhook'(place, options) {
    const { server, endpoint } = place;
    const [issuer, user] = [await newIssuer(place, options), await newBotAccount(server)];
    const { post } = await newGroupWith(server, user);
    const reader = await newToken(new Operator(server), user, ['messages:read']);
    await until(
      'the creation cannot be delivered any more',
      async () => (await reader.list('list_conversations')).length,
    );
    const inbox = await endpoint.subscribe(issuer, user);
    const works = (isExpected: boolean) => inbox.isReachedBy(post, isExpected);
    return { issuer, account: user, works, revoke: () => new Operator(server).call('delete_webhook', { user }) };
  },

  async 'Group invitation'({ server }) {
    const [{ issuer, group }, guest] = [await newGroupIssuer(server), await newUser(server)];
    const { conversation, owner } = group;
    assert.equal((await ask(guest, { case: 'setPrivacy', value: { adds: Audience.NOBODY } })).case, 'privacySet');
    await issuer.call('add_members', { conversation, users: [guest.handle] });
    const joinAndLeave = async () => {
      assert(!(guest.id in (await owner.roles(conversation))), 'the guest is only invited');
      await guest.call('join_group', { conversation });
      await guest.call('remove_member', { conversation, user: guest.handle });
    };
    return {
      issuer,
      group,
      works: () => isAccepted(joinAndLeave()),
      revoke: () => owner.call('remove_member', { conversation, user: guest.handle }),
    };
  },

  async 'Group link'({ server }) {
    const { issuer, group } = await newGroupIssuer(server);
    const { conversation } = group;
    const secret = randomBytes(16);
    const secretHash = hashBytes(secret);
    const creation = { case: 'createLink', value: { secretHash, usesMax: statedUses } } as const;
    assert(await changeGroup(issuer, conversation, creation, statedLifetimeS * 1000));
    return {
      issuer,
      group,
      works: async () => changeGroup(await newUser(server), conversation, { case: 'join', value: { secret } }),
      revoke: async () =>
        assert(await changeGroup(issuer, conversation, { case: 'revokeLink', value: { secretHash } })),
    };
  },
};
