// The labelled fields for usernames, passwords and codes.
import type { InputHTMLAttributes, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

import { texts } from '../i18n.js';

type Props = Pick<InputHTMLAttributes, 'name' | 'autocomplete' | 'defaultValue' | 'readOnly' | 'inputMode'> & {
  label: string;
  hint?: string | false;
  isPassword?: boolean;
  takesFocus?: boolean; // Unlike `autofocus`, this also works for a field that appears later.
};

export function Field({ label, hint, isPassword, takesFocus, ...attributes }: Props): JSX.Element {
  const hintId = useId();
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => (takesFocus ? input.current?.focus() : undefined), []);
  return (
    <>
      <label>
        {label}
        <input
          ref={input}
          {...(isPassword ? { type: 'password' } : { type: 'text' })}
          required
          dir="ltr"
          autocapitalize="none"
          spellcheck={false}
          aria-describedby={hint ? hintId : undefined}
          {...attributes}
        />
      </label>
      {hint && (
        <small id={hintId} class="rule">
          {hint}
        </small>
      )}
    </>
  );
}

export function TotpField(props: Partial<Props>): JSX.Element {
  const t = texts.value;
  return <Field name="totp" autocomplete="one-time-code" label={t.totpCode} hint={t.totpHint} {...props} />;
}

export function textOf(form: FormData, name: string): string {
  const value = form.get(name);
  return typeof value === 'string' ? value : '';
}
