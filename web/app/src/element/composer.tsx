// Where the user of an embedded chat writes.
import type { Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { nameOf } from '../contacts/labels.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { plainText } from '../plain_text.js';
import { attachmentsOf, prepare, type PreparedFile } from '../prepare_files.js';
import { reasonOf } from '../reason.js';
import type { Timeline } from '../timeline.js';
import { size } from '../times.js';
import { Icon, IconButton } from '../views/icon.js';
import type { ChatState } from './state.js';
import { elementTexts } from './texts.js';

const filesMax = 10;
const inputMethodKeyCode = 229;

// A draft lives as long as the page, because the element writes no storage keys of its own.
class Draft {
  readonly text = signal('');
  readonly replyTo = signal<Message | undefined>(undefined);
  readonly files = signal<{ file: File; prepared?: PreparedFile }[]>([]);
  readonly isSending = signal(false); // It waits for its files to be prepared.
}

const drafts = new WeakMap<Conversation, Draft>();

export function draftOf(conversation: Conversation): Draft {
  const draft = drafts.get(conversation) ?? new Draft();
  drafts.set(conversation, draft);
  return draft;
}

export function attach(state: ChatState, draft: Draft, added: Iterable<File>): void {
  const all = [...draft.files.peek(), ...[...added].map((file) => ({ file }))];
  if (all.length > filesMax) state.notice.value = elementTexts().tooManyFiles(filesMax);
  draft.files.value = all.slice(0, filesMax);
  for (const { file } of draft.files.peek()) {
    const show = (prepared: PreparedFile): void =>
      void (draft.files.value = draft.files.peek().map((one) => (one.file === file ? { file, prepared } : one)));
    inBackground(prepare(file).then(show));
  }
}

async function send(state: ChatState, timeline: Timeline, draft: Draft): Promise<void> {
  if (draft.isSending.peek()) return;
  const chosen = draft.files.peek();
  if (chosen.some(({ prepared }) => !prepared)) {
    draft.isSending.value = true;
    const prepared = await Promise.all(chosen.map(({ file }) => prepare(file)));
    draft.isSending.value = false;
    if (prepared.some(({ mayRevealLocation }) => mayRevealLocation)) return; // The user has yet to see the warning.
  }
  const files = attachmentsOf(draft.files.peek().flatMap(({ prepared }) => prepared ?? []));
  const text = draft.text.peek().trim();
  if (!text && files.length === 0) return;
  try {
    // The message's bubble shows a later failure.
    void Promise.allSettled([
      timeline.conversation.send(text, { files, replyTo: draft.replyTo.peek() }).until('accepted'),
    ]);
  } catch (error) {
    state.notice.value = reasonOf(error);
    return;
  }
  draft.text.value = '';
  draft.replyTo.value = undefined;
  draft.files.value = [];
  state.notice.value = '';
  timeline.followSent();
}

function Tray({ draft }: { draft: Draft }): JSX.Element | null {
  const t = texts.value;
  const files = draft.files.value;
  if (files.length === 0) return null;
  return (
    <ul class="chosen-files" aria-label={t.filesToSend}>
      {files.map((one, i) => (
        <li key={i}>
          <bdi>{one.file.name}</bdi>
          <small>
            {one.prepared?.mayRevealLocation ? t.locationWarning : size((one.prepared?.data ?? one.file).size)}
          </small>
          <IconButton
            icon="close"
            label={`${t.remove}: ${one.file.name}`}
            onClick={() => (draft.files.value = files.filter((other) => other !== one))}
          />
        </li>
      ))}
    </ul>
  );
}

interface Props {
  state: ChatState;
  timeline: Timeline;
  field: RefObject<HTMLTextAreaElement | null>;
}

export function Composer({ state, timeline, field }: Props): JSX.Element {
  const t = texts.value;
  const { conversation } = timeline;
  const draft = draftOf(conversation);
  const [text, replyTo] = [draft.text.value, draft.replyTo.value];
  const picker = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (!field.current) return;
    field.current.style.height = '';
    if (text) field.current.style.height = `${String(field.current.scrollHeight + 2)}px`;
  }, [text]);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Escape' && !replyTo) return; // It may close the host page's dialog.
    if (event.key !== 'Tab') event.stopPropagation(); // The host page's shortcuts cannot see that this is a text field.
    // Safari reports the Enter that confirms an input method's text after compositionend.
    if (event.isComposing || event.keyCode === inputMethodKeyCode) return;
    if (event.key === 'Escape') draft.replyTo.value = undefined;
    // An on-screen keyboard has no Shift+Enter for a new line.
    const isPlain = !event.shiftKey && !matchMedia('(pointer: coarse)').matches;
    if (event.key !== 'Enter' || !(isPlain || event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    state.attempt(send(state, timeline, draft));
  };
  return (
    // A press on a button leaves the focus in the field, so that a phone's keyboard stays open.
    <div
      class="composer"
      onMouseDown={(event) => (event.target as Element).closest('button') && event.preventDefault()}
    >
      {replyTo && (
        <div class="about">
          <Icon name="reply" />
          <p>
            <strong>{t.replyTo(replyTo.isMine ? t.you : nameOf(replyTo.from))}</strong>
            <span dir="auto">{plainText(replyTo, t)}</span>
          </p>
          <IconButton icon="close" label={t.cancel} onClick={() => (draft.replyTo.value = undefined)} />
        </div>
      )}
      <Tray draft={draft} />
      <div class="compose-row">
        <input
          ref={picker}
          type="file"
          multiple
          hidden
          onChange={({ currentTarget }) => {
            attach(state, draft, currentTarget.files ?? []);
            currentTarget.value = '';
          }}
        />
        <IconButton icon="plus" label={t.add} onClick={() => picker.current?.click()} />
        <textarea
          ref={field}
          rows={1}
          dir="auto"
          aria-label={t.message}
          placeholder={t.message}
          value={text}
          onKeyDown={onKeyDown}
          onKeyPress={(event) => event.stopPropagation()}
          onInput={({ currentTarget }) => {
            draft.text.value = currentTarget.value;
            inBackground(conversation.typing(currentTarget.value === ''));
          }}
          onPaste={(event) => {
            // A spreadsheet also puts a picture of its cells on the clipboard.
            if (!event.clipboardData?.files.length || event.clipboardData.types.includes('text/plain')) return;
            event.preventDefault();
            attach(state, draft, event.clipboardData.files);
          }}
        />
        <IconButton
          icon="send"
          class="send"
          label={t.send}
          onClick={() => state.attempt(send(state, timeline, draft))}
        />
      </div>
    </div>
  );
}
