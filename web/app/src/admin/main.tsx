// The admin console at /admin (docs/operating/console.md). It uses only the HTTP API, and no WebSocket or client core.
import { render } from 'preact';

import { applyTheme } from '../theme.js';
import { checkAccess } from './api.js';
import { Console } from './shell.js';
import '../style/base.css';
import '../style/sheet.css';
import './layout.css';
import './ui/components.css';
import './health/health.css';

applyTheme();
render(<Console />, document.body);
void checkAccess();
// The user may have logged in or out in the chat's tab.
document.addEventListener('visibilitychange', () => {
  if (!document.hidden) void checkAccess();
});
