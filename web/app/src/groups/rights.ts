// What the user may do in a chat. A view shows a control only if may() allows it, and is rendered again on a change.
import type { Conversation, Group, GroupAction, Person } from '@chasqui/client';
import { computed } from '@preact/signals';

import { open } from '../place.js';
import { listVersion } from '../session.js';

// While a group's description is unknown, only sending is offered, and the server decides.
export function may(conversation: Conversation, action: GroupAction, person?: Person): boolean {
  if (!conversation.isGroup) return action === 'send' || action === 'pin' || action === 'setTimer';
  void listVersion.value;
  return (conversation as Group).may(action, person) ?? action === 'send';
}

// For the rows of the open chat, which must not be rendered again for each change of the chat list.
export const maySendHere = computed(() => open.value !== undefined && may(open.value.conversation, 'send'));
