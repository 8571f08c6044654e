// Decides whether a deactivated account returns to its owner, or gives up its SCIM userName (docs/operating/scim.md).
import { Fragment, type JSX } from 'preact';

import { send, userPath } from '../api.js';
import type { Account } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Facts, Panel } from '../ui/elements.js';

const approveReturn = (account: Account, request: string | undefined): Action => ({
  title: 'Approve return',
  text: `The waiting person gets @${account.handle} with its messages, groups and roles. Never approve a successor.`,
  isDestructive: true,
  async run() {
    await send('POST', `${userPath(account)}/scim/approve`, { request });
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
  if (!account.scim?.waiting) return null;
  const latest = account.scim.waiting;
  // A node that has not been upgraded yet lists no earlier requests.
  const { earlier_waiting: earlier = [] }: Partial<typeof account.scim> = account.scim;
  return (
    <Panel
      title={earlier.length > 0 ? 'Different returns are waiting' : 'A return is waiting'}
      text={
        'The identity provider wants to reactivate this account with another name or external ID. If this is the ' +
        'same person, approve the return. For a successor, release the SCIM username. Then let the provider retry.'
      }
    >
      {[...earlier, latest].map((waiting) => (
        <Fragment key={waiting.id}>
          <Facts
            values={{
              'Requested name': waiting.name && <bdi>{waiting.name}</bdi>,
              'Requested SCIM username': <bdi>{waiting.user_name}</bdi>,
              'Requested external ID': waiting.external_id,
            }}
          />
          <p class="buttons">
            <ActionButton action={approveReturn(account, waiting.id)} />
            {waiting === latest && <ActionButton action={releaseScimName(account)} />}
          </p>
        </Fragment>
      ))}
    </Panel>
  );
}
