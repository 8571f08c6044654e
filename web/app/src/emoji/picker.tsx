// The emoji picker, with its loading and failure states. The composer and the message menu both use it.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { isTouched } from '../composer/field.js';
import { writingTexts } from '../composer/texts.js';
import { language, texts } from '../i18n.js';

export function EmojiPicker({ onPick, close }: { onPick: (emoji: string) => void; close: () => void }): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const latest = useRef(onPick);
  latest.current = onPick;
  const [state, setState] = useState<'loading' | 'ready' | 'failed'>('loading');

  const mount = async (): Promise<void> => {
    const focused = document.activeElement;
    const picker = await (await import('./element.js')).createPicker(language.peek());
    picker.addEventListener('emoji-click', ({ detail }) => detail.unicode && latest.current(detail.unicode));
    host.current?.replaceChildren(picker);
    setState('ready');
    await new Promise(requestAnimationFrame);
    // The user may have continued typing in the meantime, and an on-screen keyboard would cover the emoji.
    if (!isTouched.matches && document.activeElement === focused) picker.shadowRoot?.querySelector('input')?.focus();
  };
  useEffect(() => {
    if (state === 'loading') mount().catch(() => setState('failed'));
  }, [state]);

  return (
    <div
      class="emoji-frame"
      onKeyDown={(event) => {
        if (event.key !== 'Escape') return;
        event.preventDefault(); // otherwise the search field only clears itself
        close();
      }}
    >
      <div ref={host} />
      {state === 'loading' && <progress aria-label={writingTexts().loadingEmoji} />}
      {state === 'failed' && (
        <>
          <p role="alert">{writingTexts().emojiUnavailable}</p>
          <button type="button" class="button" onClick={() => setState('loading')}>
            {texts.value.sendAgain}
          </button>
        </>
      )}
    </div>
  );
}
