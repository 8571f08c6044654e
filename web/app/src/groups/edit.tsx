// Changes a group's name and description.
import type { Group, GroupInfo } from '@chasqui/client';
import type { JSX } from 'preact';

import { texts } from '../i18n.js';
import { useKept } from '../results/kept.js';
import { Form } from '../views/form.js';
import { TitleField } from '../views/title_field.js';
import { groupTexts } from './texts.js';

const descriptionBytesMax = 1_024; // group_description_bytes_max in core/base/bounds.h
const untouched: { title?: string; description?: string } = {};

interface Props {
  group: Group;
  info: GroupInfo;
  submit: (change: Promise<void>) => Promise<void>;
}

export function EditGroup({ group, info, submit }: Props): JSX.Element {
  const t = groupTexts();
  // An untouched field follows the stored value, and is not sent, so it cannot undo another member's change.
  const [typed, setTyped] = useKept(`edit group ${group.id}`, untouched);
  const save = async (): Promise<void> => {
    const changes: typeof typed = {};
    for (const name of ['title', 'description'] as const) {
      const text = typed[name]?.trim();
      if (text !== undefined && text !== info[name]) changes[name] = text;
    }
    if (changes.title === '') throw new Error(t.needsTitle);
    if (new Blob([changes.description ?? '']).size > descriptionBytesMax) throw new Error(t.descriptionTooLong);
    await submit(Object.keys(changes).length > 0 ? group.edit(changes) : Promise.resolve());
    setTyped(untouched);
  };
  return (
    <Form action={texts.value.save} submit={save}>
      <TitleField title={typed.title ?? info.title} change={(title) => setTyped({ ...typed, title })} autofocus />
      <label>
        {t.description}
        <textarea
          dir="auto"
          rows={5}
          value={typed.description ?? info.description}
          onInput={({ currentTarget }) => setTyped({ ...typed, description: currentTarget.value })}
        />
      </label>
      {typed !== untouched && (
        <button type="button" class="button plain" onClick={() => setTyped(untouched)}>
          {t.discardChanges}
        </button>
      )}
    </Form>
  );
}
