// Removes the page's references to messages that a restored server has lost, because new messages reuse their numbers.
import type { Account, AccountEvents, Conversation, Group } from '@chasqui/client';
import { batch, signal } from '@preact/signals';

import { draftOf, updateDraft } from '../composer/draft.js';
import { allEntries, changeEntry } from '../composer/outbox.js';
import { Records } from '../composer/records.js';
import { inBackground } from '../in_background.js';
import { restoredPrefix } from '../local_data.js';
import { sweepSoon } from '../media/cleanup.js';
import { closeNotification } from '../notifications.js';
import { open, sheet } from '../place.js';
import { raiseList } from '../session.js';
import { restoreTexts } from './texts.js';

// The conversations that the notice names, by ID, until the user dismisses it.
export const restoredChats = new Records<true>(restoredPrefix);
// Increases when the open chat must be loaded again.
export const chatVersion = signal(0);

// Returns the function that stops listening.
export function followRestores(account: Account): () => void {
  return account.on('restored', (restore) => batch(() => onRestored(restore)));
}

function onRestored({ conversation, lastNumber }: AccountEvents['restored']): void {
  restoredChats.set(conversation.id, true);
  detachUnsent(conversation, (number = 0) => number > lastNumber);
  closeNotification(conversation);
  sweepSoon();
  const shown = sheet.value && ('message' in sheet.value ? sheet.value.message : sheet.value);
  if (shown && 'conversation' in shown && shown.conversation === conversation) sheet.value = undefined;
  if (open.value?.conversation === conversation) {
    open.value = { conversation };
    chatVersion.value++;
  }
  // The chat list shows the last message and the group's title.
  raiseList();
  inBackground(conversation.history({ limit: 1, changes: true }).then(raiseList));
  if (conversation.isGroup) inBackground((conversation as Group).info().then(raiseList));
}

// The text of a reply or an edit is kept as a new message.
function detachUnsent(conversation: Conversation, isLost: (number: number | undefined) => boolean): void {
  const { text, replyTo, edit } = draftOf(conversation);
  if (isLost(replyTo)) updateDraft(conversation, { replyTo: undefined });
  if (edit && isLost(edit.number))
    updateDraft(conversation, { edit: undefined, text: [text, edit.text].filter(Boolean).join('\n') });
  for (const entry of allEntries().filter((one) => one.conversation === conversation.id)) {
    if (isLost(entry.replyTo)) changeEntry(entry, { replyTo: undefined });
    if (isLost(entry.editOf)) changeEntry(entry, { editOf: undefined, failure: restoreTexts().editedMessageLost });
  }
}
