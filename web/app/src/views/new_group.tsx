// A new group: its title, and who is in it.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isChecking, nobody } from '../find/entries.js';
import { texts } from '../i18n.js';
import { show } from '../place.js';
import { reasonOf } from '../reason.js';
import { account } from '../session.js';
import { Dialog } from './dialog.js';
import { PeopleField } from './people_field.js';
import { TitleField } from './title_field.js';

export function NewGroup(): JSX.Element {
  const t = texts.value;
  const [title, setTitle] = useState('');
  const [members, setMembers] = useState(nobody);
  const [trouble, setTrouble] = useState('');
  const [isBusy, setBusy] = useState(false);
  const make = async (): Promise<void> => {
    setBusy(true);
    setTrouble('');
    try {
      show(await account().createGroup({ title: title.trim(), members: members.people }));
    } catch (error) {
      setTrouble(reasonOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={t.newGroup}>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          void make();
        }}
      >
        <TitleField title={title} change={setTitle} autofocus />
        <PeopleField value={members} change={setMembers} />
        <p class="trouble" role="alert">
          {trouble}
        </p>
        <button class="button main" disabled={isBusy || isChecking(members) || title.trim() === ''}>
          {t.createGroup}
        </button>
      </form>
    </Dialog>
  );
}
