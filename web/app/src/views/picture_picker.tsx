// Chooses a picture for a person or a group, and makes it a small square.
import type { ComponentChildren, JSX } from 'preact';
import { useRef } from 'preact/hooks';

import { texts } from '../i18n.js';
import { prepareFace } from '../prepare_files.js';
import { attempt } from '../results/report.js';

const profileBytesMax = 32_000;
const groupBytesMax = 16_000_000;

interface Props {
  label: string;
  kind: string; // of button
  take: (picture: Blob) => Promise<unknown>;
  children: ComponentChildren;
}

export function PicturePicker({ label, kind, take, children }: Props): JSX.Element {
  const picker = useRef<HTMLInputElement>(null);
  const bytesMax = kind === 'face' ? profileBytesMax : groupBytesMax;
  return (
    <>
      <input
        ref={picker}
        type="file"
        accept="image/*"
        hidden
        onChange={(event) => {
          const file = event.currentTarget.files?.[0];
          event.currentTarget.value = '';
          if (file) attempt(prepareFace(file, bytesMax).then(take), texts.value.saved);
        }}
      />
      <button
        type="button"
        class={kind}
        aria-label={kind === 'face' ? undefined : label}
        title={label}
        onClick={() => picker.current?.click()}
      >
        {children}
        {kind === 'face' && <span class="unseen">{label}</span>}
      </button>
    </>
  );
}
