// The client for browsers. index.html loads it; docs/using/web.md says what it does for people.
import { render } from 'preact';

import { speak } from './i18n.js';
import { ignoreInputMethodKeys } from './input_method.js';
import { finishSso } from './login/attempt.js';
import { takeIdentityReturn } from './login/identity_return.js';
import { loadServerSettings } from './login/server_settings.js';
import { openSession } from './session_lifecycle.js';
import { findShare } from './share/pending.js';
import { applyTheme } from './theme.js';
import { followVisualViewport } from './viewport.js';
import { App } from './views/app.js';
import './style/all.css';

applyTheme();
ignoreInputMethodKeys();
followVisualViewport();
void loadServerSettings();
void speak().then(() => {
  takeIdentityReturn();
  openSession();
  finishSso();
  findShare();
  render(<App />, document.body);
});
