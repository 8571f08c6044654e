// Adds people to a group. The server invites those whose privacy settings do not allow that.
import type { Group, GroupInfo } from '@chasqui/client';
import type { JSX } from 'preact';

import { isTouched } from '../composer/field.js';
import { isChecking, isEmpty, nobody } from '../find/entries.js';
import { shownHandle } from '../people.js';
import { PendingMark } from '../results/change.js';
import { useKept } from '../results/kept.js';
import { Name } from '../views/avatar.js';
import { Form } from '../views/form.js';
import { PeopleField } from '../views/people_field.js';
import { ChangeButton, isPendingFor, pendingChanges } from './changes.js';
import { groupTexts } from './texts.js';

interface Props {
  group: Group;
  info: GroupInfo;
  submit: (change: Promise<void>) => Promise<void>;
}

export function AddMembers({ group, info, submit }: Props): JSX.Element {
  const t = groupTexts();
  const [added, setAdded] = useKept(`add members ${group.id}`, nobody);
  // The server would refuse the whole list. A queued lifting of the ban reaches it first.
  const banned = added.people.filter(
    (person) => info.banned.some(({ id }) => id === person.id) && !isPendingFor(group, person, 'liftBan'),
  );
  const queued = new Set(pendingChanges(group).flatMap(({ what, users }) => (what === 'add' ? users : [])));
  const add = async (): Promise<void> => {
    await submit(group.add(...added.people));
    setAdded(nobody);
  };
  return (
    <Form action={t.addToGroup} submit={add} isDisabled={isEmpty(added) || isChecking(added) || banned.length > 0}>
      {queued.size > 0 && (
        <p>
          <PendingMark /> {t.beingAdded(queued.size)}
        </p>
      )}
      <PeopleField
        value={added}
        change={setAdded}
        autofocus={!isTouched.matches}
        isThere={({ id }) => info.members.some(({ person }) => person.id === id)}
      />
      {banned.map((person) => (
        <div key={person.id} class="setting banned-choice">
          <p role="alert">
            <Name person={person} /> <small>{t.isBanned}</small>
          </p>
          <ChangeButton
            group={group}
            change={() => group.liftBan(person)}
            label={`${t.liftBan}: ${shownHandle(person)}`}
          >
            {t.liftBan}
          </ChangeButton>
        </div>
      ))}
    </Form>
  );
}
