// The admin console at /admin (docs/operating/console.md). It uses only the HTTP API, and no WebSocket or client core.
import { render } from 'preact';

import { applyTheme } from '../theme.js';
import { checkAccess } from './api.js';
import { Console } from './shell.js';
import { refresh } from './ui/resource.js';
import '../style/base.css';
import '../style/sheet.css';
import './layout.css';
import './ui/components.css';
import './health/health.css';

applyTheme();
render(<Console />, document.body);
void checkAccess();
// While this tab was hidden, the data may have changed, and the user may have logged out in the chat.
document.addEventListener('visibilitychange', () => {
  if (!document.hidden) void checkAccess().then(refresh);
});
