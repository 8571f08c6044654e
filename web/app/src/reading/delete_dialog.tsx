// Asks whether to delete the selected messages for the user or, if that is permitted for all of them, for everyone.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { may } from '../groups/rights.js';
import { texts } from '../i18n.js';
import { isErased } from '../message_lookup.js';
import { attempt, tell } from '../results/report.js';
import { raiseList } from '../session.js';
import { Dialog } from '../views/dialog.js';
import { closeDialog, endSelection } from './state.js';
import { readingTexts } from './texts.js';

// Hides each run of consecutive numbers with one request. `messages` are in ascending order.
async function hideAll(conversation: Conversation, messages: Message[]): Promise<void> {
  const runs: { first: number; last: number }[] = [];
  for (const { number = 0 } of messages) {
    const run = runs.at(-1);
    if (run?.last === number - 1) run.last = number;
    else runs.push({ first: number, last: number });
  }
  await Promise.all(runs.map(({ first, last }) => conversation.hide(first, last).then(raiseList)));
}

export function DeleteDialog({
  conversation,
  messages,
}: {
  conversation: Conversation;
  messages: Message[];
}): JSX.Element {
  const t = texts.value;
  const isModerator = may(conversation, 'deleteOthersMessages');
  const mayDeleteForAll =
    may(conversation, 'send') && messages.every((one) => (one.isMine || isModerator) && !isErased(one));
  const deleteForMe = (): void => {
    attempt(hideAll(conversation, messages));
    endSelection();
  };
  const deleteForAll = (): void => {
    attempt(Promise.all(messages.map((message) => message.delete())));
    if (!conversation.account.isOnline) tell(t.deletionWaiting);
    endSelection();
  };
  return (
    <Dialog
      title={readingTexts().deleteTitle(messages.length)}
      kind="confirmation delete-dialog"
      close={closeDialog}
      describedBy="consequence"
    >
      <p id="consequence">{readingTexts().deleteMeans}</p>
      <p class="buttons">
        {mayDeleteForAll && (
          <button type="button" class="button grave" onClick={deleteForAll}>
            {t.deleteForAll}
          </button>
        )}
        <button type="button" class="button grave" onClick={deleteForMe}>
          {t.deleteForMe}
        </button>
        <button type="button" class="button" autofocus onClick={closeDialog}>
          {t.cancel}
        </button>
      </p>
    </Dialog>
  );
}
