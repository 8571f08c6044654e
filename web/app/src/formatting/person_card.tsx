// Shows who a mentioned person is.
import type { Person } from '@chasqui/client';
import type { JSX } from 'preact';

import { nameOf, shownHandle } from '../people.js';
import { show } from '../place.js';
import { attempt } from '../results/report.js';
import { account } from '../session.js';
import { KindBadge, Face, StatusBadge } from '../views/avatar.js';
import { Dialog } from '../views/dialog.js';
import { watchNames } from '../watch.js';
import { contentTexts } from './texts.js';

export function PersonCard({ person }: { person: Person }): JSX.Element {
  const t = contentTexts();
  watchNames();
  const openChat = async (): Promise<void> => show(await account().conversation(person));
  return (
    <Dialog title={t.profile} kind="person-card">
      <div class="about-head">
        <Face person={person} size="large" />
        <h3>
          <bdi>{nameOf(person)}</bdi>
          <KindBadge person={person} />
          <StatusBadge person={person} />
        </h3>
        <p dir="ltr">@{shownHandle(person)}</p>
      </div>
      {person.id !== account().me.id && person.status !== 'deleted' && (
        <button type="button" class="button main" onClick={() => attempt(openChat())}>
          {t.sendMessage}
        </button>
      )}
    </Dialog>
  );
}
