// The labelled fields for usernames, passwords and codes.
import type { InputHTMLAttributes, JSX } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { Icon } from './icon.js';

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
  const [isRevealed, setRevealed] = useState(false);
  // Submitting hides the password again, so that the browser does not remember it as ordinary text.
  useLayoutEffect(() => {
    const form = isRevealed ? input.current?.form : undefined;
    const conceal = (): void => setRevealed(false);
    form?.addEventListener('submit', conceal);
    return () => form?.removeEventListener('submit', conceal);
  }, [isRevealed]);
  return (
    <>
      <div class={isPassword ? 'password-field' : undefined}>
        <label>
          {label}
          <input
            ref={input}
            {...(isPassword && !isRevealed ? { type: 'password' } : { type: 'text' })}
            required
            dir="ltr"
            autocapitalize="none"
            autoCorrect="off"
            spellcheck={false}
            aria-describedby={hint ? hintId : undefined}
            {...attributes}
          />
        </label>
        {isPassword && (
          <button
            type="button"
            class="icon-button"
            onMouseDown={(event) => event.preventDefault()} // The field keeps the focus, and a phone its keyboard.
            onClick={() => setRevealed(!isRevealed)}
          >
            <Icon name={isRevealed ? 'eyeOff' : 'eye'} />
            <span class="unseen">{isRevealed ? texts.value.hidePassword : texts.value.showPassword}</span>
          </button>
        )}
      </div>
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
