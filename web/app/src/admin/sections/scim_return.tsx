// Decides whether a deactivated account returns to its owner, or gives up its SCIM userName (docs/operating/scim.md).
import type { JSX } from 'preact';

import { send, userPath } from '../api.js';
import type { Account } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Facts, Panel } from '../ui/elements.js';

const approveReturn = (account: Account): Action => ({
  title: 'Approve return',
  text: `The waiting person gets @${account.handle} with its messages, groups and roles. Never approve a successor.`,
  isDestructive: true,
  async run() {
    await send('POST', `${userPath(account)}/scim/approve`);
    return `The return of @${account.handle} was approved.`;
  },
});

export const releaseScimName = (account: Account): Action => ({
  title: 'Release SCIM username',
  text:
    `@${account.handle} stays suspended and is removed from the identity provider’s groups. The provider can then ` +
    'create a new account for a successor with the same SCIM username.',
  isDestructive: true,
  async run() {
    await send('POST', `${userPath(account)}/scim/release`);
    return 'The SCIM username was released.';
  },
});

export function WaitingReturn({ account }: { account: Account }): JSX.Element | null {
  const waiting = account.scim?.waiting;
  if (!waiting) return null;
  return (
    <Panel
      title="A return is waiting"
      text={
        'The identity provider wants to reactivate this account with another name or external ID. If this is the ' +
        'same person, approve the return. For a successor, release the SCIM username. Then let the provider retry.'
      }
    >
      <Facts
        values={{
          'Requested name': waiting.name && <bdi>{waiting.name}</bdi>,
          'Requested SCIM username': <bdi>{waiting.user_name}</bdi>,
          'Requested external ID': waiting.external_id,
        }}
      />
      <p class="buttons">
        <ActionButton action={approveReturn(account)} />
        <ActionButton action={releaseScimName(account)} />
      </p>
    </Panel>
  );
}
