// All that the server holds of an account, as JSON lines (docs/reference/sdk.md, "Exporting account data").
import { fromBinary } from '@bufbuild/protobuf';

import { platform } from '#platform';
import type { Conversation } from '../chat/conversation.js';
import type { ConversationHost } from '../chat/conversation_host.js';
import { asError, ChasquiError } from '../base/error.js';
import { PayloadSchema } from '../gen/proto/client_pb.js';
import { Group } from '../groups/group.js';
import { askPage, peopleIn } from '../chat/history.js';
import { Message } from '../chat/message.js';
import type { Person } from '../people/person.js';
import type { QuietSettings } from '../push/quiet.js';
import { isRemark, Remarks } from '../chat/remarks.js';
import type { Setting } from './setting.js';

export interface ExportOptions {
  /**
   * Includes the attachments. Pass a folder (Node.js only; existing files are never overwritten), or a function that
   * saves one file. Paths have the form `CONVERSATION/NUMBER/NAME`. A second file with the same name in a message
   * becomes `NAME (2).ext`.
   */
  files?: string | SaveFile;
}
type SaveFile = (path: string, chunks: AsyncIterable<Uint8Array>) => Promise<unknown>;

const fileNameBytesMax = 200;

// The part of an account that an export reads. The results are serialized as they are.
interface ExportSource extends ConversationHost {
  readonly conversations: Conversation[];
  readonly quiet: QuietSettings;
  readonly isQuiet: boolean;
  readonly settings: Setting[];
  profile(who: Person): Promise<object>;
  setPrivacy(): Promise<object>; // without an argument, only reads the settings
  devices(): Promise<object[]>;
  untilSynced(): Promise<void>;
}

// Not by `value`: Node's Buffer has made something else of itself by then.
function withBytes(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const own = this[key];
  return own instanceof Uint8Array ? btoa(Array.from(own, (byte) => String.fromCharCode(byte)).join('')) : value;
}
function line(value: object): string {
  return `${JSON.stringify(value, withBytes)}\n`;
}

// Of a group that one has left, or is only invited to. Any other error ends the export: it would not be whole.
function closed(thrown: unknown): { error: { code: string; message: string } } {
  const { code, message } = asError(thrown);
  if (code !== 'PERMISSION_DENIED' && code !== 'NOT_FOUND') throw thrown;
  return { error: { code, message } };
}

export async function* exportLines(account: ExportSource, { files }: ExportOptions): AsyncGenerator<string> {
  const save = typeof files === 'string' ? saveInto(files) : files;
  yield line({ profile: { ...account.me, ...(await account.profile(account.me)) } });
  yield line({ privacy: await account.setPrivacy() });
  yield line({ devices: await account.devices() });
  await account.untilSynced();
  await account.refresh();
  if (account.isQuiet || account.quiet.periods.length > 0) yield line({ quiet: account.quiet });
  for (const setting of account.settings) yield line({ setting });
  for (const conversation of account.conversations) {
    const { id, other, isBlocked, isRequest, settings } = conversation;
    if (other) await account.learn([BigInt(other.id)]);
    const group = conversation instanceof Group ? await conversation.info().catch(closed) : undefined;
    yield line({ conversation: { id, other, group, isBlocked, isRequest, settings } });
    yield* await messageLines(account, conversation, save).catch((error: unknown) => [line(closed(error))]);
  }
}

// Read from the end, so that all that was said about a message is known when it comes. Not by history(), which would
// push what the application shows out of the conversation's memory.
async function messageLines(account: ExportSource, conversation: Conversation, save?: SaveFile): Promise<string[]> {
  const { id } = conversation;
  const lines: string[] = [];
  const remarks = new Map<bigint, Remarks>();
  for (let at: number | undefined; ;) {
    const page = await askPage(account, id, false, at);
    await account.learn(page.events.flatMap(peopleIn));
    for (const event of page.events.filter(({ withheld }) => !withheld).reverse()) {
      const { seq, sender, about, body } = event;
      if (about && isRemark(event)) {
        const said = remarks.get(about.seq) ?? new Remarks();
        const payload = body.case === 'payload' ? fromBinary(PayloadSchema, body.value) : undefined;
        said.take(Number(seq), sender, payload, about.kind, Number(event.timeMs));
        remarks.set(about.seq, said);
      } else if (!conversation.isHidden(Number(seq))) {
        const said = remarks.get(seq) ?? new Remarks();
        const message = Message.of(conversation, account.person(sender), sender === account.userId, event, said);
        const { number, time, from, content, replyTo, isEdited, reactions, votes, linkPreview } = message;
        const details = { replyTo, isEdited, reactions, votes, linkPreview };
        if (save) lines.push(...(await fileLines(message, save)).reverse());
        lines.push(line({ message: { conversation: id, number, time, from, ...content, ...details } }));
      }
    }
    if (page.isLast) return lines.reverse();
    at = page.next;
  }
}

async function fileLines({ conversation, number, files }: Message, save: SaveFile): Promise<string[]> {
  const lines: string[] = [];
  const used = new Set<string>();
  for (const file of files) {
    const source = { conversation: conversation.id, number, name: file.name };
    const path = `${conversation.id}/${String(number)}/${unusedName(safeName(file.name), used)}`;
    try {
      await save(path, file.stream());
      lines.push(line({ file: { ...source, path } }));
    } catch (error) {
      lines.push(line({ error: { ...closed(error).error, ...source } }));
    }
  }
  return lines;
}

// The sender chooses the name, so it may be too long or contain characters that a file system interprets.
function safeName(name: string): string {
  const characters = [...name.replace(/[\p{C}/\\:*?"<>|]/gu, '_')];
  while (new TextEncoder().encode(characters.join('')).length > fileNameBytesMax) characters.shift();
  return characters.join('').replace(/^\./, '_') || 'file';
}

// Returns "NAME (2).ext" if the name is taken. Some file systems ignore letter case and Unicode normalization.
function unusedName(name: string, used: Set<string>): string {
  const keyOf = (text: string): string => text.normalize().toLowerCase();
  let unused = name;
  for (let i = 2; used.has(keyOf(unused)); i++) unused = name.replace(/(\.[^.]*)?$/, ` (${String(i)})$1`);
  used.add(keyOf(unused));
  return unused;
}

function saveInto(folder: string): SaveFile {
  const write = platform.writeFile?.bind(platform);
  if (write) return (path, chunks) => write(`${folder}/${path}`, chunks);
  throw new ChasquiError(
    'INVALID_ARGUMENT',
    `cannot export to the folder "${folder}" here: only Node.js has folders, so pass a function`,
  );
}
