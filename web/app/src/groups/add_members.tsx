// Adds people to a group. The server invites those whose privacy settings do not allow that.
import type { Group, GroupInfo } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { Form } from '../views/form.js';
import { allHandles, nobody, PeopleField } from '../views/people_field.js';
import { groupTexts } from './texts.js';

interface Props {
  group: Group;
  info: GroupInfo;
  submit: (change: Promise<void>) => Promise<void>;
}

export function AddMembers({ group, info, submit }: Props): JSX.Element {
  const [added, setAdded] = useState(nobody);
  const add = async (): Promise<void> => {
    const people = await allHandles(added);
    if (people.length > 0) await submit(group.add(...people));
    setAdded(nobody);
  };
  return (
    <Form action={groupTexts().addToGroup} submit={add}>
      <PeopleField
        value={added}
        change={setAdded}
        isThere={(handle) => info.members.some(({ person }) => person.handle === handle)}
      />
    </Form>
  );
}
