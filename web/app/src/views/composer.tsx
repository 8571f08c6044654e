// Where one writes: text, files, a recorded voice, and what else the plus offers.
import type { Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';
import type { JSX, TargetedKeyboardEvent } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { draftOf, keepDraft } from '../drafts.js';
import { texts } from '../i18n.js';
import { nameOf } from '../people.js';
import { rememberOwn } from '../pictures.js';
import { partsOf } from '../parts.js';
import { attempt, sheet, tell } from '../place.js';
import { plainText } from '../plain_text.js';
import { prepare } from '../prepare_files.js';
import { showSent, type Timeline } from '../timeline.js';
import { Icon, IconButton } from './icon.js';
import { useMentions } from './mentions.js';
import { Recorder } from './recorder.js';

export const replyingTo = signal<Message | undefined>(undefined);
export const editing = signal<Message | undefined>(undefined);

const filesMax = 10;
const isTouched = matchMedia('(pointer: coarse)');

interface Props {
  conversation: Conversation;
  timeline: Timeline;
}

export function Composer({ conversation, timeline }: Props): JSX.Element {
  const t = texts.value;
  const [text, setText] = useState(() => draftOf(conversation));
  const [files, setFiles] = useState<File[]>([]);
  const [isRecording, setRecording] = useState(false);
  const area = useRef<HTMLTextAreaElement>(null);
  const reply = replyingTo.value;
  const edited = editing.value;

  useEffect(
    () => () => {
      replyingTo.value = editing.value = undefined;
    },
    [],
  );
  useEffect(() => {
    if (edited) setText(edited.text);
    if (edited || reply || !isTouched.matches) area.current?.focus();
  }, [edited, reply]);
  useDrops((dropped) => {
    take(dropped);
  });
  useLayoutEffect(() => {
    const box = area.current;
    if (!box) return;
    box.style.height = 'auto';
    box.style.height = `${String(box.scrollHeight)}px`;
  }, [text, isRecording]);

  const write = (value: string): void => {
    setText(value);
    if (editing.value) return;
    keepDraft(conversation, value);
    conversation.typing(value === '').catch(() => undefined);
  };
  const take = (more: Iterable<File>): void => {
    const all = [...files, ...more];
    if (all.length > filesMax) tell(t.filesMost(filesMax));
    setFiles(all.slice(0, filesMax));
    area.current?.focus();
  };
  const send = (): void => {
    const said = text.trim();
    if (edited) {
      if (said && said !== edited.text)
        attempt(
          edited.edit(said).catch((error: unknown) => {
            if (area.current?.value === '') write(said); // to be sent anew
            throw error;
          }),
        );
      editing.value = undefined;
      setText(draftOf(conversation));
      return;
    }
    if (said === '' && files.length === 0) return;
    setText('');
    setFiles([]);
    keepDraft(conversation, '');
    conversation.typing(true).catch(() => undefined);
    replyingTo.value = undefined;
    const options = reply?.number === undefined ? {} : { replyTo: reply.number };
    const parts = partsOf(said);
    const sendText = (texts: string[]): void => {
      texts.forEach((text, i) => {
        showSent(conversation.send(text, files.length === 0 && i === 0 ? options : {}));
      });
    };
    if (files.length === 0) return sendText(parts);
    attempt(
      Promise.all(files.map(prepare)).then((prepared) => {
        const isShort = parts.length < 2;
        const message = conversation.send(isShort ? said : '', { ...options, files: prepared });
        rememberOwn(
          message,
          prepared.map(({ data }) => data),
        );
        showSent(message);
        if (!isShort) sendText(parts);
      }),
    );
  };
  const mentions = useMentions(timeline, area, write);
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLTextAreaElement>): void => {
    if (event.isComposing || mentions.onKeyDown(event)) return;
    if (event.key === 'Enter' && !event.shiftKey && !isTouched.matches) {
      event.preventDefault();
      send();
    } else if (event.key === 'Escape' && (edited ?? reply)) {
      if (edited) setText(draftOf(conversation));
      replyingTo.value = editing.value = undefined;
    } else if (event.key === 'ArrowUp' && text === '') {
      const last = timeline.messages.value.findLast(({ isMine, content }) => isMine && content.kind === 'text');
      if (last?.number === undefined) return;
      event.preventDefault();
      editing.value = last;
    }
  };

  const about = edited ?? reply;
  return (
    <footer class="composer">
      {mentions.list}
      {about && (
        <div class="about">
          <Icon name={edited ? 'edit' : 'reply'} />
          <p>
            <strong>{edited ? t.editing : t.replyTo(about.isMine ? t.youObject : nameOf(about.from))}</strong>
            <span dir="auto">{plainText(about, t).slice(0, 200)}</span>
          </p>
          <IconButton
            icon="close"
            label={t.cancel}
            onClick={() => {
              if (edited) setText(draftOf(conversation));
              replyingTo.value = editing.value = undefined;
            }}
          />
        </div>
      )}
      {files.length > 0 && (
        <ul class="tray" aria-label={t.filesToSend}>
          {files.map((file, i) => (
            <li key={i}>
              <Thumb file={file} />
              <bdi>{file.name}</bdi>
              <IconButton
                icon="close"
                label={`${t.remove}: ${file.name}`}
                onClick={() => {
                  setFiles(files.filter((one) => one !== file));
                }}
              />
            </li>
          ))}
        </ul>
      )}
      {isRecording ? (
        <Recorder
          done={(voice) => {
            setRecording(false);
            if (!voice) return;
            const message = conversation.send('', { files: [voice] });
            rememberOwn(message, [voice.data]);
            showSent(message);
          }}
        />
      ) : (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            send();
          }}
        >
          <Add conversation={conversation} take={take} />
          <textarea
            ref={area}
            rows={1}
            dir="auto"
            aria-label={t.message}
            placeholder={t.message}
            value={text}
            onInput={(event) => {
              write(event.currentTarget.value);
              mentions.look();
            }}
            onKeyUp={mentions.look}
            onClick={mentions.look}
            onBlur={mentions.close}
            {...mentions.attributes}
            onKeyDown={onKeyDown}
            onPaste={(event) => {
              const pasted = [...(event.clipboardData?.files ?? [])];
              // Office programs add a picture of the text that was copied.
              const isText = ['text/plain', 'text/html'].every((type) => event.clipboardData?.getData(type));
              if (pasted.length === 0 || isText) return;
              event.preventDefault();
              take(pasted);
            }}
          />
          {text.trim() || files.length > 0 || edited ? (
            <button class="icon-button send" aria-label={edited ? t.save : t.send} title={edited ? t.save : t.send}>
              <Icon name={edited ? 'check' : 'send'} />
            </button>
          ) : (
            <IconButton
              icon="microphone"
              label={t.recordVoice}
              onClick={() => {
                setRecording(true);
              }}
            />
          )}
        </form>
      )}
    </footer>
  );
}

function Thumb({ file }: { file: File }): JSX.Element {
  const [address, setAddress] = useState<string>();
  useEffect(() => {
    if (!file.type.startsWith('image/')) return undefined;
    const made = URL.createObjectURL(file);
    setAddress(made);
    return () => {
      URL.revokeObjectURL(made);
    };
  }, [file]);
  return address ? <img src={address} alt="" /> : <Icon name="file" />;
}

// What a message can be beside text.
function Add({
  conversation,
  take,
}: {
  conversation: Conversation;
  take: (files: Iterable<File>) => void;
}): JSX.Element {
  const t = texts.value;
  const [isOpen, setOpen] = useState(false);
  const picker = useRef<HTMLInputElement>(null);
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!isOpen) return undefined;
    const close = (event: Event): void => {
      if (event instanceof KeyboardEvent ? event.key === 'Escape' : !frame.current?.contains(event.target as Node))
        setOpen(false);
    };
    document.addEventListener('pointerdown', close);
    document.addEventListener('keydown', close);
    return () => {
      document.removeEventListener('pointerdown', close);
      document.removeEventListener('keydown', close);
    };
  }, [isOpen]);
  const choose = (action: () => void) => () => {
    setOpen(false);
    action();
  };
  const sendPlace = (): void => {
    navigator.geolocation.getCurrentPosition(
      ({ coords: { latitude, longitude, accuracy } }) => {
        showSent(conversation.sendLocation({ latitude, longitude, accuracyMeters: accuracy }));
      },
      () => {
        tell(t.noPlace);
      },
    );
  };
  return (
    <div class="add" ref={frame}>
      <input
        ref={picker}
        type="file"
        multiple
        hidden
        onChange={(event) => {
          take(event.currentTarget.files ?? []);
          event.currentTarget.value = '';
        }}
      />
      <button
        type="button"
        class="icon-button"
        aria-label={t.add}
        title={t.add}
        aria-expanded={isOpen}
        onClick={() => {
          setOpen(!isOpen);
        }}
      >
        <Icon name="plus" />
      </button>
      {isOpen && (
        <ul class="add-menu">
          <li>
            <button type="button" onClick={choose(() => picker.current?.click())}>
              <Icon name="file" /> {t.pictureOrFile}
            </button>
          </li>
          <li>
            <button
              type="button"
              onClick={choose(() => {
                sheet.value = { kind: 'poll', conversation };
              })}
            >
              <Icon name="poll" /> {t.poll}
            </button>
          </li>
          <li>
            <button type="button" onClick={choose(sendPlace)}>
              <Icon name="place" /> {t.myPlace}
            </button>
          </li>
        </ul>
      )}
    </div>
  );
}

// Files may be dropped anywhere on the page while a conversation is open.
function useDrops(take: (files: File[]) => void): void {
  const taking = useRef(take);
  taking.current = take;
  useEffect(() => {
    const over = (event: DragEvent): void => {
      if (event.dataTransfer?.types.includes('Files')) event.preventDefault();
    };
    const drop = (event: DragEvent): void => {
      const files = [...(event.dataTransfer?.files ?? [])];
      if (files.length === 0) return;
      event.preventDefault();
      taking.current(files);
    };
    document.addEventListener('dragover', over);
    document.addEventListener('drop', drop);
    return () => {
      document.removeEventListener('dragover', over);
      document.removeEventListener('drop', drop);
    };
  }, []);
}
