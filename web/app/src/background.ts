// The work that runs while an account is open, whichever view is shown: sending, notifying and erasing.
import type { Account, Conversation, Message } from '@chasqui/client';

import { followDetails } from './account/details.js';
import { finishIdentityLink } from './account/identity_result.js';
import { followAlerts } from './alerts/follow.js';
import { drafts, eraseFromDraft, filesOf, migrateDrafts, numberEdits } from './composer/draft.js';
import { deleteOrphans } from './composer/files.js';
import { allEntries, removeEditsOf, startOutbox } from './composer/outbox.js';
import { followNames } from './contacts/follow.js';
import { listenToFacts } from './facts.js';
import { inBackground } from './in_background.js';
import { saveChosenName } from './login/chosen_name.js';
import { isErasedAt } from './message_lookup.js';
import { closeNotification, followNotifications, notifiedMessages } from './notifications.js';
import { sheet } from './place.js';
import { reportAttention } from './push/attention.js';
import { followSubscription } from './push/subscription.js';
import { followUnreadCount } from './push/unread_count.js';
import { followRestores } from './restore/follow.js';
import { reportUnhandled } from './results/report.js';
import { followResults } from './results/state.js';
import { raiseList } from './session.js';

export { followChatList } from './chat_list.js';

// Removes the page's copies of a deleted, hidden or expired message. The SDK erases its database, and media/ its cache.
function eraseCopies(conversation: Conversation, number: number): void {
  const isSame = (message: Message): boolean => message.conversation === conversation && message.number === number;
  eraseFromDraft(conversation, number);
  removeEditsOf(conversation, number);
  closeNotification(conversation, number);
  conversation.messages.get(number)?.changed();
  if (sheet.value && 'message' in sheet.value && isSame(sheet.value.message)) sheet.value = undefined;
}

// Covers the messages that were erased before this page began to listen.
async function eraseStaleCopies(account: Account): Promise<void> {
  const references = [
    ...[...drafts.all.peek()].flatMap(([conversation, { replyTo, edit }]) =>
      [replyTo, edit?.number].map((number) => ({ conversation, number })),
    ),
    ...[...drafts.all.peek().values()].flatMap(({ quote }) => quote ?? []),
    ...allEntries().map(({ conversation, editOf }) => ({ conversation, number: editOf })),
    ...(await notifiedMessages().catch(() => [])),
  ];
  await Promise.allSettled(
    references.map(async ({ conversation: id, number }) => {
      const conversation = await account.conversation(id);
      if (number && (await isErasedAt(conversation, number))) eraseCopies(conversation, number);
    }),
  );
}

// Returns the function that stops the work. `recovered` is `account.sending` as of opening.
export function startBackground(account: Account, recovered: Message[]): () => void {
  migrateDrafts();
  recovered.forEach(numberEdits);
  // The SDK does not know a conversation that has only a draft until it is asked for it.
  const introduce = (id: string): void => inBackground(account.conversation(id));
  for (const { conversation } of allEntries()) introduce(conversation);
  const stops = [
    drafts.all.subscribe((all) => [...all.keys()].forEach(introduce)),
    listenToFacts(account),
    followResults(account),
    reportUnhandled(),
    followDetails(account),
    finishIdentityLink(account),
    followRestores(account),
    startOutbox(account, recovered),
    deleteOrphans(() => [
      ...[...drafts.all.peek().values()].flatMap(filesOf),
      ...allEntries().flatMap(({ files }) => files),
    ]),
    account.on('erased', ({ conversation, number }) => eraseCopies(conversation, number)),
    account.on('receipt', numberEdits),
    account.on('groupInfo', raiseList),
    followNames(account),
    followAlerts(account),
    followNotifications(account),
    followSubscription(account),
    followUnreadCount(account),
    reportAttention(account),
  ];
  inBackground(eraseStaleCopies(account));
  inBackground(saveChosenName(account)); // The lists of pending and refused actions report it.
  // No event reports a message that this device sent just before a reload, so the list is read again.
  inBackground(
    account
      .untilSynced()
      .then(() => account.refresh())
      .then(raiseList),
  );
  return () => stops.forEach((stop) => stop());
}
