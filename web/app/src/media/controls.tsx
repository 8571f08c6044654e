// Controls that the players and the photo viewer share.
import type { JSX } from 'preact';

import { size } from '../times.js';
import type { Source } from './source.js';
import { mediaTexts } from './texts.js';

const lens = 'M11 4a7 7 0 1 0 0 14a7 7 0 1 0 0-14M16 16l5 5M8 11h6';
const paths = {
  play: 'M8 5l11 7-11 7z',
  pause: 'M7 5h2v14H7zM15 5h2v14h-2z',
  previous: 'M15 5l-7 7 7 7',
  next: 'M9 5l7 7-7 7',
  'zoom-in': `${lens}M11 8v6`,
  'zoom-out': lens,
  crop: 'M7 2v15h15M2 7h15v15',
  rotate: 'M4 12h10v9H4zM20 13v-1a7 7 0 0 0-7-7H9M12 2L9 5l3 3',
  flip: 'M4 11a8 8 0 0 1 15-3M20 3v5h-5M20 13a8 8 0 0 1-15 3M4 21v-5h5',
  photo: 'M3 7h4l2-3h6l2 3h4v13H3zM12 9.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0-7',
  chat: 'M4 5h16v12H9l-5 4zM8 9h8M8 13h5',
  blur: 'M4 4h16v16H4zM4 12h16M12 4v16M4 8h8M8 4v8M12 16h8M16 12v8',
  download: 'M12 4v11M7 11l5 5 5-5M5 20h14',
};

export function MediaIcon({ name }: { name: keyof typeof paths }): JSX.Element {
  return (
    <svg
      class={`icon ${name === 'previous' || name === 'next' ? 'turning' : ''}`}
      viewBox="0 0 24 24"
      aria-hidden="true"
    >
      <path d={paths[name]} />
    </svg>
  );
}

interface ButtonProps {
  icon: keyof typeof paths;
  label: string;
  onClick: () => void;
  isDisabled?: boolean; // The button keeps the keyboard focus, so `onClick` must be harmless in this state.
  isPressed?: boolean;
}

export function MediaButton({ icon, label, onClick, isDisabled, isPressed }: ButtonProps): JSX.Element {
  return (
    <button
      type="button"
      class={`media-button is-${icon}`}
      aria-label={label}
      title={label}
      aria-disabled={isDisabled}
      aria-pressed={isPressed}
      onClick={onClick}
    >
      <MediaIcon name={icon} />
    </button>
  );
}

// With `sizeBytes`, it offers a download that the data saver has deferred.
export function Problem({ source, sizeBytes }: { source: Source; sizeBytes?: number }): JSX.Element | null {
  const problem = source.problem.value;
  if (problem === 'deferred') {
    return sizeBytes === undefined ? null : (
      <button type="button" class="media-problem" onClick={source.askFor}>
        {mediaTexts().load(size(sizeBytes))}
      </button>
    );
  }
  if (problem !== 'failed') return problem ? <p class="media-problem">{mediaTexts()[problem]}</p> : null;
  return (
    <button type="button" class="media-problem" onClick={source.retry}>
      {mediaTexts().retry}
    </button>
  );
}
