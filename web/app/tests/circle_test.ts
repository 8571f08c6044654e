// When the people behind the labels are collected again. contacts_test.ts checks the labels in the page.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Account } from '@chasqui/client';

import { circle, invalidateMembers } from '../src/contacts/circle.js';
import { listVersion, session } from '../src/session.js';

test('a_message_reads_the_member_lists_only_if_its_sender_is_new', () => {
  const me = { id: '1', handle: 'ana', name: '' };
  const member = { id: '2', handle: 'beto', name: '' };
  const former = { id: '3', handle: 'eva', name: '' };
  let reads = 0;
  const group = {
    isGroup: true,
    isMember: true,
    name: 'Choir',
    messages: new Map(),
    get knownInfo() {
      reads++;
      return { members: [{ person: member }] };
    },
  };
  session.value = { state: 'in', account: { me, settings: [], conversations: [group] } as unknown as Account };
  const first = circle.peek();

  group.messages.set(1, { from: member });
  listVersion.value++;
  assert.equal(circle.peek(), first);
  assert.equal(reads, 1);

  group.messages.set(2, { from: former });
  listVersion.value++;
  const second = circle.peek();
  assert.deepEqual([...second.others], [former]);

  member.name = 'Eva';
  invalidateMembers();
  listVersion.value++;
  assert.notEqual(circle.peek(), second);
});
