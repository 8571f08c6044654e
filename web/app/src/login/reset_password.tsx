// Sets a password with an administrator's link. It covers the chats if somebody is logged in.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { loadClient } from '../client.js';
import { texts } from '../i18n.js';
import { isRefusal } from '../reason.js';
import { Field, textOf } from '../views/fields.js';
import { Form } from '../views/form.js';
import { markResetDone, resetHandle, resetLink } from './link.js';

export function ResetPassword(): JSX.Element {
  const t = { ...texts.value, ...accountTexts() };
  const [isDone, setDone] = useState(false);
  const submit = async (data: FormData): Promise<void> => {
    const password = textOf(data, 'password');
    if (password !== textOf(data, 'repeated')) throw new Error(t.passwordsDiffer);
    const { Account } = await loadClient();
    const { handle } = await Account.resetPassword({ link: resetLink.value, password }).catch((error: unknown) => {
      throw isRefusal(error) ? error.during('login') : error;
    });
    markResetDone(handle);
    setDone(true);
  };
  return (
    <main class="welcome">
      <div class="card">
        <img src="/icon.svg" alt="" width="56" height="56" />
        <h1>{t.choosePassword}</h1>
        <p role="status">{isDone ? t.passwordSet(resetHandle.value) : t.resetLogsOut}</p>
        {!isDone && (
          <Form action={t.setPassword} submit={submit}>
            <Field
              name="password"
              isPassword
              autocomplete="new-password"
              label={t.newPassword}
              hint={t.passwordRule}
              takesFocus
            />
            <Field name="repeated" isPassword autocomplete="new-password" label={t.repeatPassword} />
          </Form>
        )}
        <button type="button" class={isDone ? 'button main' : 'button plain'} onClick={() => (resetLink.value = '')}>
          {isDone ? t.continue : t.cancel}
        </button>
      </div>
    </main>
  );
}
