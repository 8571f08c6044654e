// Shows a QR code with which another device logs in. It works once, within two minutes. Hiding it revokes it,
// but reloading or closing the tab does not.
import type { DeviceLink } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { OfflineError } from '../reason.js';
import { ActionStatus, useAction } from '../results/action.js';
import { attempt } from '../results/report.js';
import { account, connection } from '../session.js';
import { Icon } from '../views/icon.js';
import { QrCode } from '../views/qr_code.js';
import { accessTexts } from './access_texts.js';

const lifetimeS = 120;
const checkMs = 2_000;
const expiryMarginMs = 5_000; // The server's lifetime begins before its response arrives.

type Outcome = 'used' | 'expired' | 'revoked';

// Reports what becomes of the link, and revokes it when it expires or when the returned function is called.
function follow(code: DeviceLink, report: (outcome: Outcome) => void): () => void {
  const owner = account();
  const expiresMs = Date.now() + lifetimeS * 1_000;
  let isFollowed = true;
  let isExpired = false;
  let isRevoked = false;
  // An older server neither expires a link nor records who has used it. It replaces the link with a newer device.
  const outcomeNow = async (): Promise<Outcome | undefined> => {
    const devices = await owner.devices();
    const isListed = devices.some(({ number }) => number === code.number);
    const isUsed = devices.some(({ number, fromLink }) =>
      code.expires ? fromLink === code.number : !isListed && number > code.number,
    );
    if (isUsed) return 'used';
    if (isListed && !isExpired) return undefined;
    return isExpired || Date.now() > expiresMs - expiryMarginMs ? 'expired' : 'revoked';
  };
  const revoke = async (): Promise<void> => {
    if (isRevoked) return;
    isRevoked = true;
    await code.end();
  };
  const check = async (): Promise<void> => {
    if (!isFollowed) return;
    const outcome = await outcomeNow().catch(() => undefined);
    if (!isFollowed) return;
    if (!outcome) return void setTimeout(() => void check(), checkMs);
    clearTimeout(expiry);
    report(outcome);
    if (owner.facts.grants.value) inBackground(owner.facts.grants.refresh());
  };
  // This does not wait for the server, so that the code also disappears while the page is offline.
  const expiry = setTimeout(() => {
    isExpired = true;
    report('expired');
    attempt(revoke());
  }, lifetimeS * 1_000);
  setTimeout(() => void check(), checkMs);
  return () => {
    isFollowed = false;
    clearTimeout(expiry);
    attempt(revoke());
  };
}

export function LinkDevice(): JSX.Element {
  const t = { ...texts.value, ...accessTexts() };
  const [{ code, outcome }, setShown] = useState<{ code?: DeviceLink; outcome?: Outcome }>({});
  useEffect(() => code && follow(code, (result) => setShown({ code, outcome: result })), [code]);
  const action = useAction();
  const isShown = useRef(true);
  useEffect(() => () => void (isShown.current = false), []);
  const requestCode = async (): Promise<void> => {
    if (!connection.peek().isOnline) throw new OfflineError(t.refusals.any.UNAVAILABLE);
    const created = await account().linkDevice({ expiresInSeconds: lifetimeS });
    if (isShown.current) setShown({ code: created });
    else await created.end(); // Nobody has seen it, and it would occupy a place among the devices.
  };
  const create = (): void => action.run(requestCode());
  return (
    <>
      <button type="button" class="button" disabled={action.isPending} onClick={code ? () => setShown({}) : create}>
        <Icon name={code ? 'check' : 'plus'} /> {code ? t.done : t.linkDevice}
      </button>
      <ActionStatus action={action} />
      {outcome && (
        <p role="alert">{{ used: t.codeWasUsed, expired: t.codeHasExpired, revoked: t.codeWasRevoked }[outcome]}</p>
      )}
      {outcome && outcome !== 'used' && (
        <button type="button" class="button" disabled={action.isPending} onClick={create}>
          <Icon name="link" /> {t.showNewCode}
        </button>
      )}
      {code && !outcome && (
        <figure class="code">
          <QrCode text={code.link} label={t.linkDevice} />
          <figcaption>
            {t.photographCode} {code.expires && t.codeWorksOnce(t.done)}
          </figcaption>
          <button
            type="button"
            class="button"
            onClick={() => attempt(navigator.clipboard.writeText(code.link), t.copied)}
          >
            <Icon name="link" /> {t.copyLink}
          </button>
        </figure>
      )}
    </>
  );
}
