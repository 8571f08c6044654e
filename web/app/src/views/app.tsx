// The whole page: a welcome, or conversations (chats.tsx). The code for the latter comes once the former can be used.
import type { JSX } from 'preact';

import { resetLink } from '../login/link.js';
import { loginSettings } from '../login/server_settings.js';
import { session } from '../session.js';
import { wasHere } from '../session_lifecycle.js';
import { later } from './later.js';
import { Locked } from './locked.js';
import { Welcome } from './welcome.js';

const opening = <main class="opening" aria-busy="true" />;
const chats = later(async () => (await import('./chats.js')).Chats, opening);
const reset = later(async () => (await import('../login/reset_password.js')).ResetPassword, opening);
const totp = later(async () => (await import('../account/required_totp.js')).RequiredTotp, opening);
if (wasHere()) chats.load();
else addEventListener('usable', chats.load, { once: true });

export function App(): JSX.Element {
  const { value } = session;
  if (resetLink.value && isSecureContext) return <reset.View />;
  if (value.state === 'out')
    return loginSettings.value ? <Welcome settings={loginSettings.value} reason={value.reason} /> : opening;
  if (value.state === 'locked') return <Locked cause={value.cause} detail={value.detail} handle={value.handle} />;
  if (value.state === 'totp-setup') return <totp.View account={value.account} />;
  return value.state === 'opening' ? opening : <chats.View />;
}
