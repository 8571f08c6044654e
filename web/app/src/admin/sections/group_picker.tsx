// Shows and selects groups by their titles, where the API has only their IDs.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { hrefOf } from '../route.js';
import type { ManagedGroup } from '../types.js';
import { Checkbox, Input, userName } from '../ui/elements.js';
import { loadPage, Placeholder, useResource } from '../ui/resource.js';
import { groupsPath } from './group_actions.js';

const fieldPrefix = 'group:';

export function GroupLink({ id }: { id: string }): JSX.Element {
  const { value } = useResource<ManagedGroup>(`${groupsPath}/${id}`);
  return (
    <a href={hrefOf('groups', { group: id })}>
      <bdi>{value?.title ?? `group ${id.slice(0, 8)}`}</bdi>
    </a>
  );
}

// Returns the IDs that the form's GroupPicker has selected.
export function pickedGroups(values: Record<string, string>): string[] {
  return Object.keys(values).flatMap((name) => (name.startsWith(fieldPrefix) ? [name.slice(fieldPrefix.length)] : []));
}

// The selected groups stay in the list when the search changes.
export function GroupPicker({ label }: { label: string }): JSX.Element {
  const [q, setQuery] = useState('');
  const [picked, setPicked] = useState<ManagedGroup[]>([]);
  const { value, error } = useResource(q, async (_key, outdated) =>
    q ? await loadPage<ManagedGroup>(groupsPath, { q }, undefined, outdated) : { items: [], next_cursor: undefined },
  );
  const found = (value?.items ?? []).filter(({ id }) => !picked.some((group) => group.id === id));
  return (
    <fieldset>
      <Input label={label} hint="Type a part of a title." onInput={(e) => setQuery(e.currentTarget.value.trim())} />
      {[...picked, ...found].map((group) => (
        <Checkbox
          key={group.id}
          name={fieldPrefix + group.id}
          label={group.title}
          hint={`Members: ${group.member_count}. Owner: ${userName(group.owner)}.`}
          onChange={({ currentTarget }) =>
            setPicked(currentTarget.checked ? [...picked, group] : picked.filter(({ id }) => id !== group.id))
          }
        />
      ))}
      {q && !value && <Placeholder error={error} />}
      {q && value?.items.length === 0 && <small role="status">No group has this text in its title.</small>}
      {value?.next_cursor && <small role="status">More groups may match. Type more of the title.</small>}
    </fieldset>
  );
}
