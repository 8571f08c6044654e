// Who may do what in a group. Admins change it, and the other members read it.
import type { Group, GroupInfo, Permissions, Role } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { connection } from '../session.js';
import { Form } from '../views/form.js';
import { may } from './rights.js';
import { groupTexts } from './texts.js';

type Settings = Permissions & { everyoneRole?: Role };

const roles = ['member', 'admin', 'owner'] as const;

interface Props {
  group: Group;
  info: GroupInfo;
  submit: (change: Promise<void>) => Promise<void>;
}

async function save(group: Group, { everyoneRole, ...permissions }: Partial<Settings>): Promise<void> {
  // Each call sends all permissions, so the second must wait for the first.
  if (Object.keys(permissions).length > 0) await group.setPermissions(permissions);
  if (everyoneRole) await group.setEveryoneRole(everyoneRole);
}

export function PermissionsForm({ group, info, submit }: Props): JSX.Element {
  const t = groupTexts();
  const [chosen, setChosen] = useState<Partial<Settings>>({});
  const stored: Settings = { ...info.permissions, ...(info.everyoneRole && { everyoneRole: info.everyoneRole }) };
  const names = (['send', 'edit', 'add', 'everyoneRole'] as const).filter((name) => name in stored);
  const isAdmin = may(group, 'setPermissions');
  // The SDK reads the current permissions from the server first, so it cannot queue this change.
  if (!isAdmin || !connection.value.isOnline)
    return (
      <>
        {names.map((name) => (
          <p key={name} class="setting">
            {t.permissions[name]} <strong>{t.audiences[stored[name] ?? 'owner']}</strong>
          </p>
        ))}
        <p class="setting">
          {t.history} <strong>{stored.historyToNewcomers ? t.yes : t.no}</strong>
        </p>
        <small>{isAdmin ? t.changeOnline : t.onlyAdminsChange}</small>
        <small>{t.adminsAlwaysMay}</small>
      </>
    );
  const shown = { ...stored, ...chosen };
  const changes = Object.fromEntries(
    Object.entries(chosen).filter(([name, value]) => stored[name as keyof Settings] !== value),
  );
  return (
    <Form action={texts.value.save} submit={() => submit(save(group, changes))}>
      {names.map((name) => (
        <label key={name}>
          {t.permissions[name]}
          <select
            value={shown[name]}
            onChange={({ currentTarget }) => setChosen({ ...chosen, [name]: currentTarget.value as Role })}
          >
            {roles.map((role) => (
              <option key={role} value={role}>
                {t.audiences[role]}
              </option>
            ))}
          </select>
        </label>
      ))}
      <label class="switch">
        <input
          type="checkbox"
          checked={shown.historyToNewcomers}
          onChange={({ currentTarget }) => setChosen({ ...chosen, historyToNewcomers: currentTarget.checked })}
        />
        {t.history}
      </label>
      <small>{t.adminsAlwaysMay}</small>
    </Form>
  );
}
