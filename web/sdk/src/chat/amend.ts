// Passes an edit or a deletion of an unsent message to the client core, which decides whether it is local.
import { create } from '@bufbuild/protobuf';

import { asError } from '../base/error.js';
import { PayloadSchema, type About_Kind, type Payload } from '../gen/proto/client_pb.js';

interface Queued {
  readonly state: string;
  readonly outboxSeq: number | undefined;
  readonly storing: Promise<void> | undefined;
}

// A message gets its number before it is on disk. A later change must not overtake one that still waits for that.
const waits = new WeakMap<Queued, Promise<unknown>>();

// Returns 'settled' without a change if the message has been accepted or has failed.
export async function amendUnsent(
  message: Queued,
  host: { say(payload: Payload, amends?: number): Promise<Queued> },
  kind: About_Kind,
  content: Partial<Pick<Payload, 'content' | 'linkPreview'>>,
): Promise<'local' | 'sent' | 'settled'> {
  const isSending = (): boolean => message.state === 'sending';
  if (message.outboxSeq === undefined && !waits.has(message)) waits.set(message, Promise.allSettled([message.storing]));
  if (waits.has(message)) await waits.get(message);
  if (!isSending()) return 'settled';
  try {
    const change = await host.say(create(PayloadSchema, { ...content, about: { kind } }), message.outboxSeq);
    return change.outboxSeq === undefined ? 'local' : 'sent';
  } catch (error) {
    if (asError(error).code === 'CANCELLED' && !isSending()) return 'settled';
    throw error;
  }
}
