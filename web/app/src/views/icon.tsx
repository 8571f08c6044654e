// Icons: lines on a field of 24 by 24, in the colour of the text around them.
import type { JSX, TargetedMouseEvent } from 'preact';

const phone = 'M5 4h4l2 5-2.5 1.5a11 11 0 0 0 5 5L15 13l5 2v4l-1 1C11 20 4 13 4 5z';
const paths = {
  archive: 'M3 5h18v4H3zM5 9v10h14V9M10 13h4',
  at: 'M12 8a4 4 0 1 0 0 8a4 4 0 1 0 0-8M16 8v5c0 4 5 4 5-1a9 9 0 1 0-4 7.5',
  back: 'M15 5l-7 7 7 7',
  bell: 'M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4',
  block: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M6 6l12 12',
  calendar: 'M4 6h16v14H4zM4 10h16M8 3v4M16 3v4',
  callIn: 'M18 6 6 18M6 9v9h9',
  callOut: 'M6 18 18 6M9 6h9v9',
  camera: 'M3 6h12v12H3zM15 10l6-3v10l-6-3',
  cameraOff: 'M3 6h12v12H3zM15 10l6-3v10l-6-3M3 3l17 18',
  chat: 'M4 5h16v11H9l-5 4z',
  check: 'M5 13l4 4L19 7',
  checks: 'M2 13l4 4L15 7M11 16l1 1L22 7',
  clear: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M8 12h8',
  clock: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M12 7v5l3 2',
  close: 'M6 6l12 12M18 6L6 18',
  copy: 'M9 9h11v11H9zM15 9V4H4v11h5',
  device: 'M7 3h10v18H7zM11 18h2',
  down: 'M6 9l6 6 6-6',
  download: 'M12 4v11M7 11l5 5 5-5M5 20h14',
  edit: 'M4 20l1-5L16 4l4 4L9 19z',
  eye: 'M2 12c5-9 15-9 20 0-5 9-15 9-20 0M12 9a3 3 0 1 0 0 6a3 3 0 1 0 0-6',
  eyeOff: 'M2 12c5-9 15-9 20 0-5 9-15 9-20 0M4 4l16 16',
  failed: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M12 7v6M12 16.5v.5',
  file: 'M6 3h8l5 5v13H6zM14 3v5h5',
  filter: 'M4 6h16M7 12h10M10 18h4',
  flag: 'M5 21V4h14l-3 4.5 3 4.5H5',
  flipCamera: 'M4 10a8.2 8.2 0 0 1 15.5-1.5M20 4v5h-5M20 14a8.2 8.2 0 0 1-15.5 1.5M4 20v-5h5',
  forward: 'M13 6l6 5-6 5v-3c-4 0-7 1-9 4 0-5 3-8 9-8z',
  gear:
    'M9.6 5.4 10 2.5 14 2.5 14.4 5.4 16.5 6.6 19.2 5.5 21.2 9 18.9 10.8 18.9 13.2 21.2 15 19.2 18.5 16.5 17.4' +
    ' 14.4 18.6 14 21.5 10 21.5 9.6 18.6 7.5 17.4 4.8 18.5 2.8 15 5.1 13.2 5.1 10.8 2.8 9 4.8 5.5 7.5 6.6' +
    'zM12 9a3 3 0 1 0 0 6a3 3 0 1 0 0-6',
  group: 'M9 5a3 3 0 1 0 0 6a3 3 0 1 0 0-6M3 19c0-3 3-5 6-5s6 2 6 5M16 5.5a3 3 0 0 1 0 5.5M18 14.5c2 .7 3 2.3 3 4.5',
  hangUp: phone,
  image: 'M4 5h16v14H4zM4 16l5-5 8 8M15.5 9.5h.01',
  info: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M12 11v6M12 7.500v.5',
  key: 'M8 11a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9M11.2 12.3L20 4M16.5 7.3l3 3',
  link: 'M10 14a4 4 0 0 0 6 0l3-3a4 4 0 0 0-6-6l-1 1M14 10a4 4 0 0 0-6 0l-3 3a4 4 0 0 0 6 6l1-1',
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  logout: 'M14 4H5v16h9M10 12h11M17 8l4 4-4 4',
  microphone: 'M12 3a3 3 0 0 0-3 3v5a3 3 0 0 0 6 0V6a3 3 0 0 0-3-3M5 11a7 7 0 0 0 14 0M12 18v3',
  microphoneOff: 'M12 3a3 3 0 0 0-3 3v5a3 3 0 0 0 6 0V6a3 3 0 0 0-3-3M5 11a7 7 0 0 0 14 0M12 18v3M4 3l16 18',
  moon: 'M20 14.5A8.5 8.5 0 1 1 9.5 4a7 7 0 0 0 10.5 10.5',
  more: 'M5 12h.01M12 12h.01M19 12h.01',
  muted: 'M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4M3 3l18 18',
  newChat: 'M4 4h16v13H9l-5 4zM12 7.5v6M9 10.5h6',
  pause: 'M8 5v14M16 5v14',
  phone,
  pin: 'M9 4h6l-1 6 3 4H7l3-4zM12 14v6',
  place: 'M12 21c5-6 7-9 7-12a7 7 0 0 0-14 0c0 3 2 6 7 12M12 7a2 2 0 1 0 0 4a2 2 0 1 0 0-4',
  play: 'M7 4l12 8-12 8z',
  plus: 'M12 5v14M5 12h14',
  poll: 'M5 20V10M12 20V4M19 20v-7',
  reply: 'M10 6l-6 5 6 5v-3c5 0 8 1 10 5 0-6-3-9-10-9z',
  screen: 'M3 4h18v13H3zM8 21h8M12 14V8M9 10.5l3-3 3 3',
  search: 'M11 4a7 7 0 1 0 0 14a7 7 0 1 0 0-14M16 16l5 5',
  select: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M8 12l3 3 5-6',
  send: 'M4 12L20 4l-5 16-3-7z',
  sender:
    'M10 4a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0-7M3 20c0-4 3-6 7-6M17 13a3 3 0 1 0 0 6a3 3 0 1 0 0-6M19.3 18.3 22 21',
  settings: 'M4 7h9M17 7h3M15 4.500v5M4 17h3M11 17h9M9 14.500v5',
  share: 'M8 10H5v11h14V10h-3M12 15V3M9 6l3-3 3 3',
  shield: 'M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6zM9 12l2 2 4-4',
  smile: 'M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18M8.5 14a4 4 0 0 0 7 0M9 9.500v.5M15 9.500v.5',
  star: 'M12 3l2.7 6 6.3.6-4.8 4.3 1.4 6.3L12 17l-5.6 3.2 1.4-6.3L3 9.6 9.3 9z',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  up: 'M6 15l6-6 6 6',
  user: 'M12 4a4 4 0 1 0 0 8a4 4 0 1 0 0-8M4 20c0-4 4-6 8-6s8 2 8 6',
} as const;

export type IconName = keyof typeof paths;

// Those that point somewhere, or are read in a direction.
const turning: IconName[] = ['back', 'forward', 'reply', 'send', 'logout'];

export function Icon({ name }: { name: IconName }): JSX.Element {
  return (
    <svg class={`icon ${turning.includes(name) ? 'turning' : ''} icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}

interface ButtonProps {
  icon: IconName;
  label: string;
  onClick: (event: TargetedMouseEvent<HTMLButtonElement>) => void;
  class?: string;
  disabled?: boolean;
  pressed?: boolean;
  tabIndex?: number;
}

export function IconButton({
  icon,
  label,
  onClick,
  class: kind = '',
  disabled,
  pressed,
  tabIndex,
}: ButtonProps): JSX.Element {
  return (
    <button
      type="button"
      class={`icon-button ${kind}`}
      aria-label={label}
      title={label}
      disabled={disabled}
      tabIndex={tabIndex}
      aria-pressed={pressed}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}
