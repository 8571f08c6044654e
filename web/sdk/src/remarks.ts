// Events that modify an earlier message: edits, deletions, reactions, votes and pins.
import { About_Kind, type Event, type Payload } from './gen/proto/client_pb.js';

export function isRemark({ about, body }: Event): boolean {
  const kind = about?.kind ?? About_Kind.NOTHING;
  return body.case !== 'change' && kind !== About_Kind.NOTHING && kind !== About_Kind.REPLY;
}

// Applies an edit. Older clients send only the text when they edit a caption, which must not remove the attachments.
export function applyEdit(original: Payload, edit: Payload | undefined): Payload {
  if (original.content.case !== 'files' || edit?.content.case !== 'text') return edit ?? original;
  return { ...edit, content: { case: 'files', value: { ...original.content.value, caption: edit.content.value } } };
}

// What later events say of one message; of each sender the last one counts, in whatever order they are heard.
export class Remarks {
  edit: { seq: number; payload: Payload; timeMs: number } | undefined;
  erasedBy = 0;
  byModerator = false; // A server administrator deleted the message.
  readonly #reactions = new Map<bigint, { seq: number; text: string }>();
  readonly #votes = new Map<bigint, { seq: number; options: number[] }>();

  take(seq: number, sender: bigint, payload: Payload | undefined, kind: About_Kind, timeMs: number): void {
    const isLast = (of: Map<bigint, { seq: number }>): boolean => seq > (of.get(sender)?.seq ?? 0);
    if (kind === About_Kind.DELETION) this.erasedBy = seq;
    if (!payload) return;
    if (kind === About_Kind.EDIT && seq > (this.edit?.seq ?? 0)) this.edit = { seq, payload, timeMs };
    if (seq === this.edit?.seq) this.edit.timeMs ||= timeMs; // A retried edit is accepted without its time.
    if (kind === About_Kind.REACTION && isLast(this.#reactions)) {
      this.#reactions.set(sender, { seq, text: payload.content.case === 'text' ? payload.content.value : '' });
    }
    if (kind === About_Kind.VOTE && isLast(this.#votes)) this.#votes.set(sender, { seq, options: payload.votes });
  }
  // Drops the events above `last`, except for a deletion. Returns true if there were any.
  rewind(last: number): boolean {
    let hasChanged = (this.edit?.seq ?? 0) > last;
    if (hasChanged) this.edit = undefined;
    for (const bySender of [this.#reactions, this.#votes])
      for (const [sender, { seq }] of bySender) if (seq > last) hasChanged = bySender.delete(sender);
    return hasChanged;
  }
  get reactions(): [bigint, string][] {
    return [...this.#reactions].flatMap(([user, { text }]) => (text === '' ? [] : [[user, text] as [bigint, string]]));
  }
  get votes(): [bigint, number[]][] {
    return [...this.#votes].flatMap(([user, { options }]) =>
      options.length === 0 ? [] : [[user, options] as [bigint, number[]]],
    );
  }
}
