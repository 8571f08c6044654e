// Where one writes: text, files, a recorded voice, and what else the plus offers.
import type { Conversation } from '@chasqui/client';
import type { JSX, TargetedKeyboardEvent } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { attachFiles, beginEdit, cancelTarget, isEditable, setText, watchDraft } from '../composer/draft.js';
import { isTouched, useGlobalInput, focusKeepers } from '../composer/field.js';
import { recordingIn, startRecording } from '../composer/recording.js';
import { sendDraft } from '../composer/send.js';
import { Tray } from '../composer/tray.js';
import { EmojiButton } from '../emoji/button.js';
import { useEmojiOffer } from '../emoji/completion.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { enterSends, isSendKey } from '../keys/enter.js';
import { DraftPreview } from '../link_preview/draft_preview.js';
import { nameOf } from '../people.js';
import { plainText } from '../plain_text.js';
import type { Timeline } from '../timeline.js';
import { unsent } from '../session.js';
import { useMessageAt } from '../watch.js';
import { Add, useDrops } from './attachments.js';
import { Icon, IconButton } from './icon.js';
import { mentionOffer } from './mentions.js';
import { Recorder } from './recorder.js';
import { useSettled } from './settled.js';
import { useSuggestions } from './suggestions.js';

const doubleTapMs = 500;

interface Props {
  conversation: Conversation;
  timeline: Timeline;
}

export function Composer({ conversation, timeline }: Props): JSX.Element {
  const t = texts.value;
  const draft = watchDraft(conversation);
  const { files, edit } = draft;
  const text = edit?.text ?? draft.text;
  const target = edit?.number ?? draft.replyTo;
  const isRecording = !edit && (draft.voice !== undefined || recordingIn(conversation) !== undefined);
  const area = useRef<HTMLTextAreaElement>(null);

  useEffect(() => {
    if (target !== undefined || draft.quote || !isTouched.matches) area.current?.focus();
  }, [edit?.number, draft.replyTo]);
  useDrops((dropped) => {
    take(dropped);
  });
  useLayoutEffect(() => {
    const box = area.current;
    if (!box) return undefined;
    const fit = (): void => {
      box.style.height = 'auto';
      box.style.height = `${String(box.scrollHeight)}px`;
    };
    fit();
    addEventListener('resize', fit); // The text wraps differently in another width.
    return () => removeEventListener('resize', fit);
  }, [text, isRecording]);

  const write = (value: string): void => {
    setText(conversation, value);
    if (!edit) inBackground(conversation.typing(value === ''));
  };
  const take = (more: Iterable<File>): void => {
    attachFiles(conversation, [...more]);
    area.current?.focus();
  };
  useGlobalInput(area, take);
  const keptFocus = focusKeepers(area);
  // The microphone takes the place of Send, so the second tap of a double tap lands on it.
  const [sends, setSends] = useState(0);
  const mayRecord = useSettled(doubleTapMs, [sends]) || sends === 0;
  // The text before the caret. It is empty while the field has a selection or lacks the focus.
  const [typed, setTyped] = useState('');
  const followCaret = (): void => {
    const { value = '', selectionStart = 0, selectionEnd = 0 } = area.current ?? {};
    setTyped(selectionStart === selectionEnd ? value.slice(0, selectionStart) : '');
  };
  const beforeCaret = text.startsWith(typed) ? typed : ''; // Sending, an edit or another tab can replace the text.
  const suggestions = useSuggestions(area, useEmojiOffer(beforeCaret) ?? mentionOffer(timeline, beforeCaret));
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLTextAreaElement>): void => {
    if (suggestions.onKeyDown(event)) return;
    if (isSendKey(event)) {
      event.preventDefault();
      sendDraft(conversation);
    } else if (event.key === 'Escape' && target !== undefined) {
      event.preventDefault(); // otherwise this key also closes the confirmation
      cancelTarget(conversation);
    } else if (event.key === 'ArrowUp' && text === '' && !edit && !timeline.hasNewer.value) {
      const last = timeline.messages.value.findLast((message) => message.isMine && message.text !== '');
      if (!last || !isEditable(last)) return;
      event.preventDefault();
      beginEdit(last);
    }
  };

  return (
    <footer class="composer" {...keptFocus}>
      {target !== undefined && <Target conversation={conversation} number={target} isEdit={edit !== undefined} />}
      {!edit && files.length > 0 && <Tray conversation={conversation} files={files} />}
      {!isRecording && <DraftPreview conversation={conversation} />}
      {isRecording ? (
        <Recorder conversation={conversation} />
      ) : (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            sendDraft(conversation);
            setSends(sends + 1);
          }}
        >
          {suggestions.list}
          {!edit && <Add conversation={conversation} take={take} />}
          <EmojiButton field={area} />
          <textarea
            ref={area}
            rows={1}
            dir="auto"
            aria-label={t.message}
            placeholder={t.message}
            enterkeyhint={enterSends() ? 'send' : 'enter'}
            value={text}
            onInput={(event) => {
              write(event.currentTarget.value);
              followCaret();
            }}
            onKeyUp={followCaret}
            onClick={followCaret}
            onBlur={() => setTyped('')}
            {...suggestions.attributes}
            onKeyDown={onKeyDown}
          />
          {text.trim() || files.length > 0 || edit ? (
            <button class="icon-button send" aria-label={edit ? t.save : t.send} title={edit ? t.save : t.send}>
              <Icon name={edit ? 'check' : 'send'} />
            </button>
          ) : (
            <button
              key="record"
              type="button"
              class="icon-button"
              aria-label={t.recordVoice}
              title={t.recordVoice}
              aria-disabled={!mayRecord}
              onClick={() => mayRecord && startRecording(conversation)}
            >
              <Icon name="microphone" />
            </button>
          )}
        </form>
      )}
    </footer>
  );
}

interface TargetProps {
  conversation: Conversation;
  number: number;
  isEdit: boolean;
}

// The message that the draft edits or replies to.
function Target({ conversation, number, isEdit }: TargetProps): JSX.Element {
  const t = texts.value;
  const outboxSeq = watchDraft(conversation).edit?.outboxSeq ?? 0;
  const message = useMessageAt(conversation, number) ?? unsent(conversation).find((one) => one.outboxSeq === outboxSeq);
  const replyTitle = message ? t.replyTo(message.isMine ? t.youObject : nameOf(message.from)) : t.reply;
  return (
    <div class="about">
      <Icon name={isEdit ? 'edit' : 'reply'} />
      <p>
        <strong>{isEdit ? t.editing : replyTitle}</strong>
        <span dir="auto">{message ? plainText(message, t).slice(0, 200) : '…'}</span>
      </p>
      <IconButton icon="close" label={t.cancel} onClick={() => cancelTarget(conversation)} />
    </div>
  );
}
