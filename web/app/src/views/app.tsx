// The whole page: a welcome, or conversations (chats.tsx). The code for the latter comes once the former can be used.
import type { JSX } from 'preact';

import { session, wasHere } from '../session.js';
import { later } from './later.js';
import { Locked } from './locked.js';
import { Welcome } from './welcome.js';

const opening = <main class="opening" aria-busy="true" />;
const chats = later(async () => (await import('./chats.js')).Chats, opening);
if (wasHere()) chats.load();
else addEventListener('usable', chats.load, { once: true });

export function App(): JSX.Element {
  const { value } = session;
  if (value.state === 'out') return <Welcome reason={value.reason} />;
  if (value.state === 'locked') return <Locked cause={value.cause} detail={value.detail} />;
  return value.state === 'opening' ? opening : <chats.View />;
}
