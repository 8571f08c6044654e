// The open chat's dialogs, which are loaded on demand. They are not sheets, so that a sheet can open on top of them.
import type { JSX } from 'preact';

import type { Timeline } from '../timeline.js';
import { Forward } from '../views/forward.js';
import { DateDialog } from './date_dialog.js';
import { DeleteDialog } from './delete_dialog.js';
import { Gallery } from './gallery.js';
import { chatDialog, closeDialog, selection } from './state.js';

export function ChatDialog({ timeline }: { timeline: Timeline }): JSX.Element | null {
  switch (chatDialog.value) {
    case 'gallery':
      return <Gallery conversation={timeline.conversation} />;
    case 'date':
      return <DateDialog timeline={timeline} />;
    case 'forward':
      return <Forward message={selection.value ?? []} close={closeDialog} />;
    case 'delete':
      return <DeleteDialog conversation={timeline.conversation} messages={selection.value ?? []} />;
    case undefined:
      return null;
  }
}
