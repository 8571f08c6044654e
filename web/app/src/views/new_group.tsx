// A new group: its title, and who is in it.
import type { JSX } from 'preact';

import { isChecking, nobody } from '../find/entries.js';
import { texts } from '../i18n.js';
import { sheet, show } from '../place.js';
import { ActionStatus } from '../results/action.js';
import { useChange } from '../results/change.js';
import { useKept } from '../results/kept.js';
import { account } from '../session.js';
import { Dialog } from './dialog.js';
import { PeopleField } from './people_field.js';
import { TitleField } from './title_field.js';

export function NewGroup(): JSX.Element {
  const t = texts.value;
  const [title, setTitle] = useKept<string>('group title', '');
  const [members, setMembers] = useKept('group members', nobody);
  const creation = useChange<true>('new group');
  const make = async (): Promise<void> => {
    const group = await account().createGroup({ title: title.trim(), members: members.people });
    setTitle('');
    setMembers(nobody);
    if (sheet.peek()?.kind === 'newGroup') show(group);
  };
  return (
    <Dialog title={t.newGroup}>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          creation.start(true, make());
        }}
      >
        <TitleField title={title} change={setTitle} autofocus />
        <PeopleField value={members} change={setMembers} />
        <ActionStatus action={creation} />
        <button class="button main" disabled={creation.isPending || isChecking(members) || title.trim() === ''}>
          {t.createGroup}
        </button>
      </form>
    </Dialog>
  );
}
