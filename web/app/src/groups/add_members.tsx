// Adds people to a group. The server invites those whose privacy settings do not allow that.
import type { Group, GroupInfo } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isTouched } from '../composer/field.js';
import { isChecking, isEmpty, nobody } from '../find/entries.js';
import { Form } from '../views/form.js';
import { PeopleField } from '../views/people_field.js';
import { groupTexts } from './texts.js';

interface Props {
  group: Group;
  info: GroupInfo;
  submit: (change: Promise<void>) => Promise<void>;
}

export function AddMembers({ group, info, submit }: Props): JSX.Element {
  const [added, setAdded] = useState(nobody);
  const add = async (): Promise<void> => {
    await submit(group.add(...added.people));
    setAdded(nobody);
  };
  return (
    <Form action={groupTexts().addToGroup} submit={add} isDisabled={isEmpty(added) || isChecking(added)}>
      <PeopleField
        value={added}
        change={setAdded}
        autofocus={!isTouched.matches}
        isThere={({ id }) => info.members.some(({ person }) => person.id === id)}
      />
    </Form>
  );
}
