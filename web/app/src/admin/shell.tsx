// The console's navigation, and the screens for visitors who cannot use it.
import type { ComponentChildren, ComponentType, JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { Icon, type IconName } from '../views/icon.js';
import { access, checkAccess, type Session } from './api.js';
import { HealthPage } from './health/page.js';
import { goToLogin, hrefOf, route } from './route.js';
import { AccountPage } from './sections/account.js';
import { Bots, Users } from './sections/account_lists.js';
import { AuditLog } from './sections/audit.js';
import { Grants } from './sections/grants.js';
import { Groups } from './sections/groups.js';
import { Invitations } from './sections/invitations.js';
import { OpenReportCount, Reports } from './sections/reports.js';
import { Retention } from './sections/retention.js';
import { Dialogs } from './ui/dialogs.js';

interface Section {
  id: string;
  label: string;
  icon: IconName;
  View: ComponentType<Session>;
}

const sections: [Section, ...Section[]] = [
  { id: 'users', label: 'Users', icon: 'group', View: Users },
  { id: 'groups', label: 'Groups', icon: 'chat', View: Groups },
  { id: 'invitations', label: 'Invitations', icon: 'link', View: Invitations },
  { id: 'reports', label: 'Reports', icon: 'flag', View: Reports },
  { id: 'bots', label: 'Bots', icon: 'settings', View: Bots },
  { id: 'grants', label: 'Grants', icon: 'lock', View: Grants },
  { id: 'retention', label: 'Retention', icon: 'clock', View: Retention },
  { id: 'audit', label: 'Audit log', icon: 'file', View: AuditLog },
  { id: 'health', label: 'Health', icon: 'poll', View: HealthPage },
];

export function Console(): JSX.Element {
  const current = access.value;
  switch (current.kind) {
    case 'checking':
      return (
        <main class="welcome">
          <p role="status">Loading…</p>
        </main>
      );
    case 'failed':
      return (
        <NoAccess title="The console cannot be loaded">
          <p class="trouble">{current.error}</p>
          <button class="button main" onClick={() => location.reload()}>
            Try again
          </button>
        </NoAccess>
      );
    case 'logged out':
      return (
        <NoAccess title="You are logged out">
          <p>This browser’s login has expired or was revoked.</p>
          <button class="button main" onClick={goToLogin}>
            Log in
          </button>
        </NoAccess>
      );
    case 'logged in':
      if (current.me.is_admin && current.me.must_set_up_totp)
        return (
          <NoAccess title="Set up two-factor authentication">
            <p>This server requires an authenticator app for administrators, and @{current.me.handle} has none.</p>
            <p>Go back to the chat, and select Two-factor authentication in its settings. Or run:</p>
            <pre>chasqui totp enable</pre>
            <button class="button main" onClick={() => void checkAccess()}>
              Check again
            </button>
          </NoAccess>
        );
      if (current.me.is_admin) return <Shell key={current.me.id} {...current} />;
      return (
        <NoAccess title="Administrators only">
          <p>You are logged in as @{current.me.handle}. An administrator can give you the role under Users.</p>
          <p>If you operate the server, run this command on it, and then reload this page:</p>
          <pre>sudo chasqui admin user promote {current.me.handle}</pre>
          <small>Add --data-dir DIR if the server’s data is not in /var/lib/chasqui.</small>
        </NoAccess>
      );
  }
}

function NoAccess({ title, children }: { title: string; children: ComponentChildren }): JSX.Element {
  useLayoutEffect(() => void (document.title = title), [title]);
  return (
    <main class="welcome">
      <div class="card">
        <h1>{title}</h1>
        {children}
        <a href="/">Back to chat</a>
      </div>
    </main>
  );
}

function Shell(session: Session): JSX.Element {
  const current = sections.find(({ id }) => id === route.value.section) ?? sections[0];
  const { user } = route.value.params;
  return (
    <div class="console">
      <header class="console-sidebar">
        <p class="brand">
          <img src="/icon.svg" alt="" />
          <span>
            Chasqui admin<small>@{session.me.handle}</small>
          </span>
        </p>
        <nav aria-label="Sections">
          {sections.map(({ id, label, icon }) => (
            <a key={id} href={hrefOf(id)} aria-current={id === current.id ? 'page' : undefined}>
              <Icon name={icon} />
              {label}
              {id === 'reports' && <OpenReportCount />}
            </a>
          ))}
        </nav>
        <a href="/">
          <Icon name="back" />
          Back to chat
        </a>
      </header>
      <main>{user ? <AccountPage key={user} user={user} {...session} /> : <current.View {...session} />}</main>
      <Dialogs />
    </div>
  );
}
