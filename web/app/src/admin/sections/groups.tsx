// The list of all groups, and the page of one group.
import type { JSX } from 'preact';

import type { Session } from '../api.js';
import { dateTime, number } from '../format.js';
import { hrefOf, route } from '../route.js';
import type { ManagedGroup, User } from '../types.js';
import { ActionButton } from '../ui/dialogs.js';
import { Badge, Facts, Filter, Heading, Panel, Table, UserLink, userName } from '../ui/elements.js';
import { Paged, Placeholder, useResource } from '../ui/resource.js';
import { Search } from './account_lists.js';
import { addMembers, groupsPath, makeOwner, removeMember, ruleActions } from './group_actions.js';

const roleNames = { owner: 'Owner', admin: 'Admin', member: 'Member' };

function GroupBadges({ group }: { group: ManagedGroup }): JSX.Element {
  return (
    <span class="pills">
      {group.needs_owner ? <Badge tone="bad">Needs an owner</Badge> : <Badge tone="good">Active</Badge>}
      {group.is_full && <Badge tone="bad">Full</Badge>}
      {group.is_default && <Badge>Default</Badge>}
      {group.claim_value && <Badge>Follows a claim</Badge>}
      {group.scim_client && <Badge>Follows SCIM</Badge>}
    </span>
  );
}

function accountBadge({ handle, is_deleted, is_suspended }: User): JSX.Element {
  if (is_deleted || is_suspended) return <Badge tone="bad">{is_deleted ? 'Deleted' : 'Suspended'}</Badge>;
  return handle ? <Badge tone="good">Active</Badge> : <Badge>Unknown</Badge>;
}

function Members({ group }: { group: ManagedGroup }): JSX.Element {
  const rows = group.members
    .map(({ user, role }) => ({ ...user, role }))
    .sort((a, b) => userName(a).localeCompare(userName(b)));
  return (
    <Panel title="Members" action={<ActionButton action={addMembers(group)} isPrimary />}>
      <Table
        label="Members"
        rows={rows}
        columns={{
          Username: (user) => <UserLink user={user} />,
          Role: ({ role }) => roleNames[role],
          Account: accountBadge,
          Actions: (user) =>
            user.role !== 'owner' && (
              <span class="buttons">
                {!user.is_bot && !user.is_suspended && (
                  <ActionButton action={makeOwner(group, user)} subject={userName(user)} />
                )}
                <ActionButton action={removeMember(group, user)} label="Remove" subject={userName(user)} />
              </span>
            ),
        }}
      />
    </Panel>
  );
}

function GroupPage({ id, ...session }: Session & { id: string }): JSX.Element {
  const { value: group, error } = useResource<ManagedGroup>(`${groupsPath}/${encodeURIComponent(id)}`);
  if (!group)
    return (
      <>
        <Heading title="Group" />
        <Placeholder error={error} />
      </>
    );
  const warning = 'The group is full, so nobody can join it. The audit log lists the missed users as group.add_failed.';
  return (
    <>
      <Heading title={group.title} text={group.description && <bdi>{group.description}</bdi>} />
      <Panel title="Group" text={group.is_full && warning}>
        <Facts
          values={{
            Status: <GroupBadges group={group} />,
            Owner: <UserLink user={group.owner} />,
            'Claim value': group.claim_value && <bdi>{group.claim_value}</bdi>,
            'SCIM client': group.scim_client && <UserLink user={group.scim_client} />,
            History: group.shows_history ? 'Visible to new members' : 'Hidden from new members',
            Created: dateTime(group.created_ms),
            ID: group.id,
          }}
        />
        <p class="buttons">
          {ruleActions(group, session).map((action) => (
            <ActionButton key={action.title} action={action} />
          ))}
        </p>
      </Panel>
      <Members group={group} />
    </>
  );
}

export function Groups(session: Session): JSX.Element {
  const { group, member, q, filter } = route.value.params;
  if (group) return <GroupPage key={group} id={group} {...session} />;
  const text = member ? 'These are the groups of one account.' : 'Select a group to manage its members and its owner.';
  return (
    <>
      <Heading title="Groups" text={text} />
      <div class="toolbar">
        <Search label="Search groups" />
        <Filter options={{ '': 'All', automatic: 'Joined automatically' }} />
      </div>
      <Paged<ManagedGroup>
        path={groupsPath}
        query={{ q, user: member, automatic: filter === 'automatic' ? 'true' : undefined }}
        empty="No groups found."
      >
        {(groups) => (
          <Table
            label="Groups"
            rows={groups}
            columns={{
              Title: ({ id, title }) => (
                <a href={hrefOf('groups', { group: id })}>
                  <bdi>{title}</bdi>
                </a>
              ),
              Status: (row) => <GroupBadges group={row} />,
              Members: ({ member_count }) => number(member_count),
              Owner: ({ owner }) => <UserLink user={owner} />,
              Created: ({ created_ms }) => dateTime(created_ms),
            }}
          />
        )}
      </Paged>
    </>
  );
}
