// The changes of a group: who may make each by docs/using/groups.md, and how the SDK and the page make it.
import assert from 'node:assert/strict';

import type { Group, GroupInfo, Role } from '@chasqui/client';

import { chatTexts } from '../../src/groups/chat_texts.js';
import { groupTexts } from '../../src/groups/texts.js';
import type { Driver } from './driver.js';

export type State = GroupInfo & { links: string[] }; // with the IDs of the invite links

export interface Change {
  act: string; // the SDK's name, which selects the wording of a refusal
  isAllowed: (state: State, handle: string) => boolean;
  hasTarget?: (state: State) => boolean; // If not, the server refuses the change with NOT_FOUND.
  // Ana can see that the group already is as she has asked. The server refuses, but nothing has failed.
  isReached?: (state: State) => boolean;
  needsConnection?: boolean;
  line: () => string; // a part of the line that announces it
  bySdk: (group: Group) => Promise<unknown>;
  onPage: () => Promise<void>; // begins in the group's details
}

const ranks: Role[] = ['member', 'admin', 'owner'];
export const isAtLeast = (role: Role, least: Role): boolean => ranks.indexOf(role) >= ranks.indexOf(least);
export const memberOf = ({ members }: State, handle: string): State['members'][number] | undefined =>
  members.find(({ person }) => person.handle === handle);
export const roleOf = (state: State, handle: string): Role => memberOf(state, handle)?.role ?? 'member';
export const outranks = (role: Role, other: Role): boolean => !isAtLeast(other, role);

// A muted member cannot edit the group or set its timer.
export function mayEdit(state: State, handle: string): boolean {
  return isAtLeast(roleOf(state, handle), state.permissions.edit) && !memberOf(state, handle)?.mutedUntil;
}

const byAdmin = (state: State, handle: string): boolean => isAtLeast(roleOf(state, handle), 'admin');
const bySuperior = (state: State, handle: string): boolean => outranks(roleOf(state, handle), roleOf(state, 'carla'));
const hasCarla = (state: State): boolean => memberOf(state, 'carla') !== undefined;

// Returns the longest part of a line that is free of names and times, which the test marks with "\0".
export function wording(line: string): string {
  return line.split('\0').sort((a, b) => b.length - a.length)[0] ?? '';
}

// Returns the changes that make sense in `state`, by their names. `serial` makes texts unique.
export function changesIn(state: State, driver: Driver, serial: number): Record<string, Change> {
  const { model } = driver;
  const carla = driver.carla.me;
  const t = groupTexts();
  const whom = (): string => chatTexts().name('carla');
  const openPage = (name: keyof typeof t.pages): Promise<void> => driver.click('.opens', t.pages[name]);
  const save = (): Promise<void> => driver.click('.group-page .main');
  const manage = async (label: string): Promise<void> => {
    await driver.click(`[aria-label="${t.manage}: carla"]`);
    await driver.click('.actions button', label);
  };
  const edit = (field: 'title' | 'description', text: string, line: () => string): Change => ({
    act: 'edit',
    isAllowed: mayEdit,
    line,
    bySdk: (group) => group.edit({ [field]: text }),
    async onPage() {
      await openPage('edit');
      await driver.fill(field === 'title' ? '.group-page input' : '.group-page textarea', text);
      await save();
    },
  });
  const title = `Choir ${String(serial)}`;
  const permission = model.pick(['edit', 'add'] as const) ?? assert.fail();
  const audience = state.permissions[permission] === 'admin' ? 'member' : 'admin';
  const changes: Record<string, Change> = {
    title: edit('title', title, () => chatTexts().renamed(title)),
    description: edit('description', `<b>${String(serial)}`, () => chatTexts().described),
    permissions: {
      act: 'setPermissions',
      isAllowed: byAdmin,
      needsConnection: true,
      line: () => chatTexts().allowed(chatTexts().audiences[audience], chatTexts().actions[permission]),
      bySdk: (group) => group.setPermissions({ [permission]: audience }),
      async onPage() {
        await openPage('permissions');
        await driver.fill('.group-page select', audience, permission === 'edit' ? 1 : 2);
        await save();
      },
    },
  };
  const [link] = state.links;
  if (state.links.length < 4)
    changes['createLink'] = {
      act: 'createLink',
      isAllowed: byAdmin,
      line: () => chatTexts().newLink,
      bySdk: (group) => group.createLink({ lastsSeconds: 3_600 }),
      async onPage() {
        await openPage('links');
        await driver.fill('.group-page [name=seconds]', '3600');
        await save();
      },
    };
  if (link)
    changes['revokeLink'] = {
      act: 'revokeLink',
      isAllowed: byAdmin,
      hasTarget: ({ links }) => links.includes(link),
      isReached: (now) => byAdmin(now, 'ana') && !now.links.includes(link),
      line: () => chatTexts().revokedLink,
      bySdk: (group) => group.revokeLink(link),
      async onPage() {
        await openPage('links');
        await driver.click(`.invite-links [aria-label="${t.revoke}"]`);
        await driver.click('.confirmation .grave');
      },
    };
  if (state.requests.length > 0) {
    const admits = model.random(2) === 0;
    changes['answer'] = {
      act: 'answer',
      isAllowed: byAdmin,
      hasTarget: ({ requests }) => requests.length > 0,
      isReached: (now) => (admits ? hasCarla(now) : byAdmin(now, 'ana') && !hasCarla(now) && now.requests.length === 0),
      line: () => (admits ? chatTexts().approved(whom()) : chatTexts().declined(whom())),
      bySdk: (group) => group.answer(carla, admits),
      onPage: () => driver.click(`[aria-label="${admits ? driver.t.accept : t.decline}: carla"]`),
    };
  }
  const member = memberOf(state, 'carla');
  if (!member) {
    changes['add'] = {
      act: 'add',
      isAllowed: (now, handle) => isAtLeast(roleOf(now, handle), now.permissions.add),
      needsConnection: true,
      line: () => chatTexts().added(whom()),
      bySdk: (group) => group.add(carla),
      async onPage() {
        await openPage('add');
        await driver.scene.page.locator('.group-page input').first().fill('@carla');
        await driver.scene.page.keyboard.press('Enter');
        await save();
      },
    };
    return changes;
  }
  const role = member.role === 'admin' ? 'member' : 'admin';
  return {
    ...changes,
    role: {
      act: 'setRole',
      isAllowed: (now, handle) => roleOf(now, handle) === 'owner',
      isReached: (now) => memberOf(now, 'carla')?.role === role,
      hasTarget: hasCarla,
      line: () => chatTexts().roles[role](whom()),
      bySdk: (group) => group.setRole(carla, role),
      onPage: () => manage(role === 'admin' ? t.makeAdmin : t.makeMember),
    },
    [member.mutedUntil ? 'unmute' : 'mute']: {
      act: 'mute',
      isAllowed: bySuperior,
      hasTarget: hasCarla,
      line: () => (member.mutedUntil ? chatTexts().unmuted(whom()) : wording(chatTexts().muted(whom(), '\0'))),
      bySdk: (group) => group.mute(carla, member.mutedUntil ? 0 : 3_600),
      async onPage() {
        await manage(member.mutedUntil ? t.unmute : t.mute);
        if (!member.mutedUntil) await driver.click('.mute .main');
      },
    } satisfies Change,
    remove: {
      act: 'remove',
      isAllowed: bySuperior,
      hasTarget: hasCarla,
      isReached: (now) => byAdmin(now, 'ana') && !hasCarla(now),
      line: () => chatTexts().removed(whom()),
      bySdk: (group) => group.remove(carla),
      async onPage() {
        await manage(t.remove);
        await driver.scene.page.getByLabel(t.alsoBan).uncheck();
        await driver.click('.confirmation .grave');
      },
    },
  };
}
