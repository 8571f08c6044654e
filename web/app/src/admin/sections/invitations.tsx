// Lists, creates and revokes invitations to register.
import type { JSX } from 'preact';

import { send, type Session } from '../api.js';
import { actorName, count, dateTime, dayS, issuerName, number } from '../format.js';
import type { Invitation, Link } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Heading, Input, Table } from '../ui/elements.js';
import { Paged } from '../ui/resource.js';
import { GroupLink, GroupPicker, pickedGroups } from './group_picker.js';

const path = '/v1/admin/invitations';

const registrationTexts = {
  open: 'Registration is open, so anyone can sign up. To require an invitation, set accounts.registration to "invite".',
  invite: 'People need an invitation link to sign up.',
  closed: 'Registration is closed, so invitations do not work. To use them, set accounts.registration to "invite".',
};

const create: Action = {
  title: 'Create invitation',
  text: 'You get a link that people can use to sign up.',
  fields: (
    <>
      <Input name="note" label="Note (optional)" hint="Only administrators see the note." />
      <Input name="uses" label="Maximum uses" max={1000} defaultValue="1" required />
      <Input name="days" label="Days until it expires" max={365} defaultValue="7" required />
      <GroupPicker label="Groups to join (optional)" />
    </>
  ),
  async run(values) {
    const { note, uses, days } = values;
    const body = {
      note,
      max_uses: Number(uses),
      expires_in_s: Number(days) * dayS,
      groups: pickedGroups(values),
    };
    const { link } = await send<{ link: Link }>('POST', path, body);
    const text = `This link can create ${count(body.max_uses, 'account')} until ${dateTime(link.expires_ms)}.`;
    return { title: 'Invitation link', text, value: link.url };
  },
};

const revoke = ({ id, note }: Invitation): Action => ({
  title: 'Revoke invitation',
  text: <>The link {note && <bdi>“{note}”</bdi>} will stop working. Accounts that were created with it remain.</>,
  isDestructive: true,
  async run() {
    await send('DELETE', `${path}/${id}`);
    return 'The invitation was revoked.';
  },
});

function statusBadge({ uses, max_uses, expires_ms, has_ended }: Invitation): JSX.Element {
  if (uses >= max_uses) return <Badge>Used up</Badge>;
  if (expires_ms <= Date.now()) return <Badge>Expired</Badge>;
  return has_ended ? <Badge tone="bad">Ended</Badge> : <Badge tone="good">Active</Badge>;
}

export function Invitations({ settings }: Session): JSX.Element {
  const text = settings.password_login
    ? registrationTexts[settings.registration]
    : 'Password login is off, so invitations do not work. People join through single sign-on.';
  return (
    <>
      <Heading title="Invitations" text={text} action={<ActionButton action={create} isPrimary />} />
      <Paged<Invitation> path={path} empty="No invitations.">
        {(invitations) => (
          <Table
            label="Invitations"
            rows={invitations}
            columns={{
              Note: ({ note, groups = [] }) => (
                <>
                  <bdi>{note || 'No note'}</bdi>
                  {groups.map((group) => (
                    <small key={group}>
                      Joins <GroupLink id={group} />
                    </small>
                  ))}
                </>
              ),
              Status: statusBadge,
              Uses: ({ uses, max_uses, used_by = [] }) => (
                <>
                  {number(uses)} of {number(max_uses)}
                  {used_by.length > 0 && (
                    <details>
                      <summary>Used by</summary>
                      {used_by.map((handle) => `@${handle}`).join(', ')}
                    </details>
                  )}
                </>
              ),
              Expires: ({ expires_ms }) => dateTime(expires_ms),
              Created: ({ created_ms, created_by, issuer }) => (
                <>
                  {dateTime(created_ms)}
                  <small>{issuer ? issuerName(issuer) : `${actorName(created_by)}, issuer unknown`}</small>
                </>
              ),
              Action: (invitation) => (
                <ActionButton action={revoke(invitation)} label="Revoke" subject={invitation.note} />
              ),
            }}
          />
        )}
      </Paged>
    </>
  );
}
