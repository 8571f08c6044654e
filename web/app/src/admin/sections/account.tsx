// The page of one user or bot.
import type { JSX } from 'preact';

import type { Session } from '../api.js';
import { actorName, dateTime, issuerName } from '../format.js';
import { hrefOf } from '../route.js';
import type { Account } from '../types.js';
import { ActionButton } from '../ui/dialogs.js';
import { Badge, Facts, Heading, Panel } from '../ui/elements.js';
import { Placeholder, useResource } from '../ui/resource.js';
import { actionsFor } from './account_actions.js';
import { Application, isApplication, ModeBadge } from './application.js';
import { BotBacklog } from './backlog.js';
import { Devices, IncomingWebhooks, Tokens } from './credentials.js';
import { reviewHref } from './grants.js';
import { OutgoingWebhook } from './outgoing_webhook.js';
import { WaitingReturn } from './scim_return.js';

export function AccountBadges({ account }: { account: Account }): JSX.Element {
  return (
    <span class="pills">
      {account.is_suspended ? <Badge tone="bad">Suspended</Badge> : <Badge tone="good">Active</Badge>}
      {account.is_admin && <Badge>Administrator</Badge>}
      {account.is_bot && <Badge>Bot</Badge>}
      {account.application && <Badge>Guest</Badge>}
      {isApplication(account) && <ModeBadge bot={account} />}
      {account.has_admin_token && <Badge tone="warning">Admin token</Badge>}
    </span>
  );
}

export function loginMethods({ is_bot, has_password, has_sso, has_totp, application }: Account): string {
  if (application) return `Through ${application.handle ? `@${application.handle}` : `application ${application.id}`}`;
  const methods = [is_bot && 'Tokens', has_password && 'Password', has_totp && 'TOTP', has_sso && 'Single sign-on'];
  return methods.filter(Boolean).join(', ') || 'Not set up yet';
}

export function AccountPage({ user, ...session }: Session & { user: string }): JSX.Element {
  const { value: account, error } = useResource<Account>(`/v1/admin/users/${encodeURIComponent(user)}`);
  if (!account)
    return (
      <>
        <Heading title="Account" />
        <Placeholder error={error} />
      </>
    );
  const resetMs = account.password_reset_ms;
  const { scim } = account;
  const isOwn = account.id === session.me.id;
  return (
    <>
      <Heading title={`@${account.handle}`} text={account.name && <bdi>{account.name}</bdi>} />
      <WaitingReturn account={account} />
      <Panel title="Account" text={isOwn && 'Only another administrator can suspend, delete or demote you.'}>
        <Facts
          values={{
            Status: <AccountBadges account={account} />,
            Login: loginMethods(account),
            'Identity linked by': account.has_sso && issuerName(account.sso_linked_by),
            'SCIM client': scim && `@${scim.bot.handle ?? scim.bot.id}${scim.is_active ? '' : ' (deactivated)'}`,
            'SCIM username': scim?.user_name && <bdi>{scim.user_name}</bdi>,
            'SCIM external ID': scim?.external_id,
            Created: dateTime(account.created_ms),
            ID: account.id,
            'Password reset': resetMs && `${dateTime(resetMs)} (${actorName(account.password_reset_by)})`,
          }}
        />
        {scim?.is_active === false && !scim.waiting && (
          <p>
            To restore this account, reactivate the person at the identity provider, or unassign it from SCIM first.
          </p>
        )}
        <p class="buttons">
          {actionsFor(account, session).map((action) => (
            <ActionButton key={action.title} action={action} />
          ))}
          <a href={reviewHref(account)}>Review what this account has issued</a>
          <a href={hrefOf('groups', { member: `id:${account.id}` })}>List its groups</a>
        </p>
      </Panel>
      {account.is_bot ? (
        <>
          {isApplication(account) && <Application bot={account} />}
          <Tokens bot={account} />
          <IncomingWebhooks bot={account} />
          <OutgoingWebhook bot={account} />
          <BotBacklog bot={account} />
        </>
      ) : (
        <Devices account={account} />
      )}
    </>
  );
}
