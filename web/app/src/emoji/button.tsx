// The composer's emoji button and its panel, which stays open so that the user can pick several emoji.
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { insertText, isTouched } from '../composer/field.js';
import { writingTexts } from '../composer/texts.js';
import { useCover } from '../covers.js';
import { useLayer } from '../layers.js';
import { Icon } from '../views/icon.js';
import { EmojiPicker } from './picker.js';

export function EmojiButton({ field }: { field: RefObject<HTMLTextAreaElement | null> }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const frame = useRef<HTMLDivElement>(null);
  const hadKeyboard = useRef(false); // Otherwise, focusing the field on a phone would open one.
  const returnFocus = (): void => {
    if (!isTouched.matches || hadKeyboard.current) field.current?.focus();
  };
  const close = (): void => {
    setOpen(false);
    returnFocus();
  };
  useCover(isOpen);
  useLayer(isOpen, close);
  useLayoutEffect(() => {
    if (!isOpen) return undefined;
    const listening = new AbortController();
    const options = { capture: true, signal: listening.signal };
    const onClick = ({ target }: Event): void => {
      if (!frame.current?.contains(target as Node)) setOpen(false);
    };
    const onKeyDown = (event: KeyboardEvent): void => {
      if (event.key === 'Enter' && event.target === field.current) setOpen(false);
      if (event.key !== 'Escape' || (event.target as Element).closest('.emoji-frame, dialog')) return;
      event.stopPropagation(); // this key must not also cancel a reply or an edit
      close();
    };
    document.addEventListener('click', onClick, options);
    document.addEventListener('keydown', onKeyDown, options);
    return () => listening.abort();
  }, [isOpen]);

  const insert = (emoji: string): void => {
    returnFocus();
    if (field.current) insertText(field.current, emoji);
  };
  const { emoji: label } = writingTexts();
  return (
    <div class="emoji-toggle" ref={frame}>
      <button
        type="button"
        class="icon-button"
        aria-label={label}
        title={label}
        aria-expanded={isOpen}
        onClick={() => {
          if (isOpen) return close();
          hadKeyboard.current = document.activeElement === field.current;
          setOpen(true);
        }}
      >
        <Icon name="smile" />
      </button>
      {isOpen && <EmojiPicker onPick={insert} close={close} />}
    </div>
  );
}
