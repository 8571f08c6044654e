// Lists grants by their issuer, and keeps or revokes them (docs/operating/access.md).
import type { JSX } from 'preact';

import { asError } from '../../../../sdk/src/base/error.js';
import { get, send } from '../api.js';
import { dateTime, issuerName } from '../format.js';
import { hrefOf, route } from '../route.js';
import type { Grant, Page, User } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Filter, Heading, Table } from '../ui/elements.js';
import { Paged, useResource } from '../ui/resource.js';

const path = '/v1/admin/grants';
const searchedPagesMax = 25;

const kindNames: Record<string, string> = {
  invitation: 'Invitation',
  reset_link: 'Reset link',
  token: 'Token',
  incoming_webhook: 'Incoming webhook',
  outgoing_webhook: 'Outgoing webhook',
  identity: 'Linked identity',
};

const kindOf = ({ kind }: Grant): string => kindNames[kind] ?? kind;
const titleOf = (grant: Grant): string =>
  [kindOf(grant), grant.name && `“${grant.name}”`, grant.account && `of @${grant.account}`].filter(Boolean).join(' ');
const canBeKept = ({ kind, scopes }: Grant): boolean =>
  kind === 'invitation' ||
  kind === 'reset_link' ||
  ['admin', 'embed', 'guests', 'scim'].some((scope) => scopes.includes(scope));

export const reviewHref = ({ id, handle }: User): string => hrefOf('grants', { issuer: handle ?? `id:${id}` });

// Also true if the search reaches its limit, because a grant may follow.
async function mayHaveGrants(query: Record<string, string>): Promise<boolean> {
  let cursor: string | undefined;
  for (let pages = 0; pages < searchedPagesMax; pages++) {
    const page = await get<Page<Grant>>(path, { ...query, cursor, limit: 200 });
    if (page.items.length > 0) return true;
    cursor = page.next_cursor;
    if (!cursor) return false;
  }
  return true;
}

// Follows a suspension, demotion or deletion: opens the list of what `user` has issued, unless it is empty. Returns
// `notice`, extended by the result. It never rejects, because the action itself has succeeded.
export async function reviewGrants(user: User, notice: string): Promise<string> {
  try {
    if (await mayHaveGrants({ issuer: `id:${user.id}` })) {
      location.assign(reviewHref(user));
      return `${notice} Review what this account has issued.`;
    }
    const hasUnknown = await mayHaveGrants({ unknown_issuer: 'true' });
    return hasUnknown ? `${notice} Some older grants have an unknown issuer: review them under Grants.` : notice;
  } catch (error) {
    if (asError(error).code === 'NOT_FOUND') return notice; // An older node lacks the route.
    location.assign(reviewHref(user));
    return `${notice} Its grants could not be checked: ${asError(error).message}`;
  }
}

const keep = (grant: Grant): Action => ({
  title: 'Keep grant',
  text: (
    <>
      <bdi>{titleOf(grant)}</bdi> will {grant.has_ended && 'work again, and '}depend on your role instead of its
      issuer’s. Its secret does not change, so its issuer may still know it.
    </>
  ),
  async run() {
    await send('POST', `${path}/${grant.id}/keep`);
    return 'The grant was kept.';
  },
});

const revoke = (grant: Grant): Action => ({
  title: 'Revoke grant',
  text: (
    <>
      <bdi>{titleOf(grant)}</bdi> will be revoked permanently.
      {grant.kind === 'identity' && ' This logs out the account’s devices.'}
    </>
  ),
  isDestructive: true,
  async run() {
    await send('DELETE', `${path}/${grant.id}`);
    return 'The grant was revoked.';
  },
});

function GrantTable({ grants }: { grants: Grant[] }): JSX.Element {
  return (
    <Table
      label="Grants"
      rows={grants}
      columns={{
        Grant: (grant) => (
          <>
            <bdi>{titleOf(grant)}</bdi>
            {grant.scopes.length > 0 && <small>{grant.scopes.join(', ')}</small>}
          </>
        ),
        Status: ({ has_ended }) => (has_ended ? <Badge tone="bad">Ended</Badge> : <Badge tone="good">Valid</Badge>),
        Issuer: ({ issuer }) => issuerName(issuer),
        Expires: ({ expires_ms }) => (expires_ms ? dateTime(expires_ms) : 'Never'),
        Action: (grant) => (
          <span class="pills">
            {canBeKept(grant) && <ActionButton action={keep(grant)} label="Keep" subject={titleOf(grant)} />}
            <ActionButton action={revoke(grant)} label="Revoke" subject={titleOf(grant)} />
          </span>
        ),
      }}
    />
  );
}

function UnknownIssuers(): JSX.Element | null {
  const { value, error } = useResource('unknown', () => mayHaveGrants({ unknown_issuer: 'true' }));
  if (!value && !error) return null;
  return (
    <p role="status">
      {error ? 'Older grants could not be checked.' : 'Some older grants have an unknown issuer.'}{' '}
      <a href={hrefOf('grants', { filter: 'unknown' })}>Review them</a>
    </p>
  );
}

export function Grants(): JSX.Element {
  const { issuer, filter } = route.value.params;
  const query = issuer ? { issuer } : { unknown_issuer: filter === 'unknown' ? 'true' : undefined };
  return (
    <>
      <Heading
        title={issuer ? `Issued by ${issuer.startsWith('id:') ? issuer : `@${issuer}`}` : 'Grants'}
        text={
          'Invitations, reset links, and admin, embed, guests and SCIM tokens end when their issuer loses the administrator role, unless you ' +
          'keep them. Other tokens, webhooks and linked identities stay valid until you revoke them.'
        }
      />
      {issuer ? (
        <UnknownIssuers />
      ) : (
        <div class="toolbar">
          <Filter options={{ '': 'Invitations and bots', unknown: 'Issuer unknown' }} />
        </div>
      )}
      <Paged<Grant> path={path} query={query} empty="No grants.">
        {(grants) => <GrantTable grants={grants} />}
      </Paged>
    </>
  );
}
