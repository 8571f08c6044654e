// The searchable lists of users and bots.
import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import type { Session } from '../api.js';
import { dateTime } from '../format.js';
import { route, updateRoute } from '../route.js';
import type { Account } from '../types.js';
import { ActionButton } from '../ui/dialogs.js';
import { Filter, Heading, Table, UserLink } from '../ui/elements.js';
import { Paged } from '../ui/resource.js';
import { AccountBadges, loginMethods } from './account.js';
import { createBot, createUser } from './account_actions.js';

const typingPauseMs = 250;

export function Search({ label }: { label: string }): JSX.Element {
  const { q = '' } = route.value.params;
  const [typed, setTyped] = useState(q);
  useLayoutEffect(() => setTyped(q), [q]);
  useLayoutEffect(() => {
    if (typed === q) return undefined;
    const timer = setTimeout(() => updateRoute({ q: typed }), typingPauseMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      autocapitalize="none"
      value={typed}
      onInput={({ currentTarget }) => setTyped(currentTarget.value)}
    />
  );
}

function AccountList({ label, filter }: { label: string; filter: string | undefined }): JSX.Element {
  const q = route.value.params['q']?.trim().replace(/^@/, '');
  const empty = `No ${label.toLowerCase()} found.${q ? ' Search for the beginning of a username.' : ''}`;
  return (
    <Paged<Account> path="/v1/admin/users" query={{ q, filter }} empty={empty}>
      {(accounts) => (
        <Table
          label={label}
          rows={accounts}
          columns={{
            Username: (account) => <UserLink user={account} />,
            Name: ({ name }) => name && <bdi>{name}</bdi>,
            Status: (account) => <AccountBadges account={account} />,
            Login: loginMethods,
            Created: ({ created_ms }) => dateTime(created_ms),
          }}
        />
      )}
    </Paged>
  );
}

export function Users(session: Session): JSX.Element {
  return (
    <>
      <Heading
        title="Users"
        text="Select a user to manage their access and devices."
        action={<ActionButton action={createUser(session)} isPrimary />}
      />
      <div class="toolbar">
        <Search label="Search users" />
        <Filter options={{ '': 'All', admins: 'Administrators', suspended: 'Suspended' }} />
      </div>
      <AccountList label="Users" filter={route.value.params['filter']} />
    </>
  );
}

export function Bots(): JSX.Element {
  return (
    <>
      <Heading
        title="Bots"
        text="Bots connect scripts and other services through tokens and webhooks."
        action={<ActionButton action={createBot} isPrimary />}
      />
      <div class="toolbar">
        <Search label="Search bots" />
      </div>
      <AccountList label="Bots" filter="bots" />
    </>
  );
}
