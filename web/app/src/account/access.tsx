// The settings section that lists every way into the user's account, and who issued each.
import type { Grant } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { ifConfirmed } from '../confirm.js';
import { attempt } from '../place.js';
import { isRefusal, reasonOf } from '../reason.js';
import { account } from '../session.js';
import { fullTime } from '../times.js';
import { IconButton } from '../views/icon.js';
import { Section } from '../views/settings_section.js';
import { accessTexts, defaultLinkName } from './access_texts.js';
import { grantsVersion, refreshAccess } from './details.js';

export function Access(): JSX.Element {
  const t = accessTexts();
  const [isOpen, setOpen] = useState(false);
  return (
    <Section icon="lock" title={t.access}>
      <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
        <summary>{t.waysIn}</summary>
        {isOpen && <Grants />}
      </details>
    </Section>
  );
}

function Grants(): JSX.Element {
  const t = accessTexts();
  const [{ grants, trouble }, setLoaded] = useState<{ grants?: Grant[]; trouble?: string }>({});
  useEffect(() => {
    let isCurrent = true;
    const reason = (error: unknown): string =>
      isRefusal(error) && error.code === 'NOT_FOUND' ? t.serverIsTooOld : reasonOf(error);
    account()
      .api.grants()
      .then(
        (loaded) => isCurrent && setLoaded({ grants: loaded }),
        (error: unknown) => isCurrent && setLoaded({ trouble: reason(error) }),
      );
    return () => void (isCurrent = false);
  }, [grantsVersion.value]);
  if (trouble) return <p role="alert">{trouble}</p>;
  return (
    <ul class="grants" aria-label={t.waysIn} aria-busy={!grants}>
      {grants?.map((grant) => (
        <GrantRow key={grant.id} grant={grant} />
      ))}
    </ul>
  );
}

function issuerText({ issuer }: Grant): string {
  const t = accessTexts();
  if (!issuer) return t.issuerUnknown;
  if (issuer.credential === 'admin_socket') return t.issuedByOperator;
  if (!issuer.handle) return t.issuerUnknown;
  return issuer.handle === account().me.handle ? t.issuedByYou[issuer.credential] : t.issuedBy(issuer.handle);
}

function GrantRow({ grant }: { grant: Grant }): JSX.Element {
  const t = accessTexts();
  const kind = grant.isThisDevice ? t.thisDevice : (t.kinds[grant.kind] ?? grant.kind);
  const name = grant.kind === 'device_link' && grant.name === defaultLinkName ? '' : grant.name;
  const title = name ? `${kind}: ${name}` : kind;
  const canRevoke = grant.kind !== 'password' && grant.kind !== 'identity' && !grant.isThisDevice;
  const revoke = async (): Promise<void> => {
    try {
      await account().api.revokeGrant(grant.id);
    } finally {
      void refreshAccess(); // After a refusal, the list may be out of date too.
    }
  };
  return (
    <li class="setting">
      <span>
        <span>
          {kind}
          {name && ': '}
          <bdi>{name}</bdi>
        </span>
        {grant.kind !== 'password' && <small>{issuerText(grant)}</small>}
        {grant.hasEnded ? (
          <small>{t.hasEnded}</small>
        ) : (
          grant.expires && <small>{t.expires(fullTime(grant.expires))}</small>
        )}
      </span>
      {canRevoke && (
        <IconButton
          icon="trash"
          label={t.revokeNamed(title)}
          onClick={() => ifConfirmed(t.revoke, t.revokeMeans(title), () => attempt(revoke(), t.revoked))}
        />
      )}
    </li>
  );
}
