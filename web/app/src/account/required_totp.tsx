// Replaces the chats while the server requires two-factor authentication and the account lacks it.
import type { Account } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { isRefusal } from '../reason.js';
import { erase, retrySession } from '../session_lifecycle.js';
import { Notice } from '../views/notice.js';
import { accountTexts } from './texts.js';
import { RecoveryCodes, TotpSetupForm } from './totp.js';
import { setUnsavedCodes } from './unsaved_codes.js';

const checkMs = 3_000;

// Another tab or device may finish the setup, and the login may end meanwhile.
function isSetupOver(account: Account): Promise<boolean> {
  return account.api.me().then(
    ({ mustSetUpTotp }) => !mustSetUpTotp,
    (error: unknown) => isRefusal(error) && error.code === 'UNAUTHENTICATED',
  );
}

export function RequiredTotp({ account }: { account: Account }): JSX.Element {
  const t = { ...texts.value, ...accountTexts() };
  const [codes, setCodes] = useState<string[]>();
  const [isErasing, setErasing] = useState(false);
  const awaitsCodes = useRef(false); // The codes come only once, so the view must stay until the user has seen them.
  const confirm = async (code: string): Promise<void> => {
    awaitsCodes.current = true;
    try {
      const received = await account.api.confirmTotp(code);
      setUnsavedCodes(received);
      setCodes(received);
    } catch (error) {
      awaitsCodes.current = false;
      throw error;
    }
    // If this tab holds the store, the other tabs cannot connect until it lets go.
    await account.close({ timeoutMs: 0 }).catch(() => undefined);
  };
  useEffect(() => {
    let isShown = true;
    const check = async (): Promise<void> => {
      const isOver = isShown && (await isSetupOver(account));
      if (isShown && isOver && !awaitsCodes.current) void retrySession();
      else if (isShown) setTimeout(() => void check(), checkMs);
    };
    setTimeout(() => void check(), checkMs);
    return () => void (isShown = false);
  }, [account]);

  return (
    <main class="welcome">
      <div class="card">
        <img src="/icon.svg" alt="" width="56" height="56" />
        <h1>{t.totp}</h1>
        {codes ? (
          <RecoveryCodes codes={codes} handle={account.me.handle} onSaved={() => void retrySession()} />
        ) : isErasing ? (
          <>
            <p role="alert">{t.locked.eraseWarning}</p>
            <button type="button" class="button grave" onClick={() => void erase()}>
              {t.locked.erase}
            </button>
          </>
        ) : (
          <TotpSetupForm api={account.api} purpose={t.totpIsRequired(account.me.handle)} confirm={confirm} />
        )}
        {!codes && (
          <button type="button" class="button plain" onClick={() => setErasing(!isErasing)}>
            {isErasing ? t.cancel : t.locked.otherAccount}
          </button>
        )}
      </div>
      <Notice />
    </main>
  );
}
