// The settings section that links the account to a single sign-on identity, and unlinks it.
import type { AccountDetails } from '@chasqui/client';
import type { JSX } from 'preact';

import { leaveForProvider } from '../login/identity_return.js';
import { tell } from '../results/report.js';
import { account } from '../session.js';
import { fullTime } from '../times.js';
import { Field, textOf, TotpField } from '../views/fields.js';
import { Form } from '../views/form.js';
import { Disclosure } from '../views/settings_section.js';
import { refreshDetails } from './details.js';
import { identityTexts } from './identity_texts.js';
import { accountTexts } from './texts.js';

export function Identity({ details, provider }: { details: AccountDetails; provider: string }): JSX.Element {
  const t = { ...accountTexts(), ...identityTexts() };
  const { api } = account();
  const link = async (data: FormData): Promise<void> => {
    const credentials = { password: textOf(data, 'password'), totp: textOf(data, 'totp') };
    leaveForProvider(await api.beginIdentityLink({ ...credentials, origin: location.origin }));
  };
  const unlink = async (data: FormData): Promise<void> => {
    await api.unlinkIdentity(textOf(data, 'password'));
    await refreshDetails();
    tell(t.unlinked);
  };
  const password = <Field name="password" isPassword autocomplete="current-password" label={t.confirmWithPassword} />;
  const linked = details.identityLinked;
  return (
    <Disclosure icon="link" title={t.singleSignOn}>
      {details.hasSso ? (
        <Form key="unlink" action={t.unlink} isDestructive submit={unlink}>
          <p>{linked ? t.linkedBy(fullTime(linked.time), linked.by) : t.linked(provider)}</p>
          <p>{t.unlinkLogsOut}</p>
          {password}
        </Form>
      ) : (
        <Form key="link" action={t.link(provider)} submit={link}>
          <p>{t.linkPurpose(provider)}</p>
          {password}
          {details.hasTotp && <TotpField />}
        </Form>
      )}
    </Disclosure>
  );
}
