// Reads a group's details and its permissions from the page, and tells how a state of the server must look there.
import { groupTexts } from '../../src/groups/texts.js';
import { isAtLeast, mayEdit, outranks, roleOf, wording, type State } from './group_changes.js';

export interface View {
  title: string;
  description: string;
  pages: string[]; // the buttons that open a further dialog
  canDelete: boolean;
  canSetTimer: boolean;
  members: { handle: string; role: string; isMuted: boolean; canManage: boolean }[];
  requests: number;
  permissions: string[];
  canSetPermissions: boolean;
}
type Words = ReturnType<typeof wordsOfView>;

export function wordsOfView(): { members: string; requests: string; delete: string; muted: string; roles: string[] } {
  const t = groupTexts();
  const roles = [t.roles.owner, t.roles.admin];
  return { members: t.members, requests: t.joinRequests, delete: t.delete, muted: wording(t.muted('\0')), roles };
}

// Runs in the page, while the permissions are open above the details.
export function readView(words: Words): View {
  const all = (selector: string): Element[] => [...document.querySelectorAll(selector)];
  const textOf = (element?: Element | null): string => element?.textContent.trim() ?? '';
  const members = all(`.group-people [aria-label="${words.members}"] .row`).map((row) => {
    const details = textOf(row.querySelector('small')).split(' · ');
    return {
      handle: /ana|beto|carla/.exec(textOf(row.querySelector('.name')))?.[0] ?? '',
      role: words.roles.find((role) => details.includes(role)) ?? '',
      isMuted: details.some((detail) => detail.includes(words.muted)),
      canManage: Boolean(row.parentElement?.querySelector('.chat-menu-button')),
    };
  });
  return {
    title: textOf(all('.about-head h3')[0]),
    description: textOf(all('.about-head p')[0]),
    pages: all('.group-details .opens').map(textOf),
    canDelete: all('.group-details .grave').map(textOf).includes(words.delete),
    canSetTimer: all('.stored-setting select').length > 0,
    members: members.sort((a, b) => a.handle.localeCompare(b.handle)),
    requests: all(`.group-people [aria-label="${words.requests}"] .row`).length,
    permissions: all('.group-page :is(option:checked, .setting strong)').slice(0, 3).map(textOf),
    canSetPermissions: all('.group-page select').length > 0,
  };
}

export function viewOf(state: State, isOnline: boolean): View {
  const t = groupTexts();
  const { title, description, permissions, links } = state;
  const own = roleOf(state, 'ana');
  const [isAdmin, isEditor] = [isAtLeast(own, 'admin'), mayEdit(state, 'ana')];
  const pages = [
    isEditor && t.pages.edit,
    t.pages.permissions,
    isAtLeast(own, permissions.add) && t.pages.add,
    isAdmin && `${t.pages.links} ${String(links.length)}`,
  ];
  const members = state.members.map(({ person, role, mutedUntil }) => ({
    handle: person.handle,
    role: role === 'member' ? '' : t.roles[role],
    isMuted: mutedUntil !== undefined,
    canManage: outranks(own, role),
  }));
  return {
    title,
    description,
    pages: pages.filter((page) => page !== false),
    canDelete: own === 'owner',
    canSetTimer: isEditor,
    members: members.sort((a, b) => a.handle.localeCompare(b.handle)),
    requests: isAdmin ? state.requests.length : 0,
    permissions: [permissions.send, permissions.edit, permissions.add].map((role) => t.audiences[role]),
    canSetPermissions: isAdmin && isOnline,
  };
}
