// A conversation's timer and pins. They begin with a response of the server, and then follow the received events.
import { fromBinary } from '@bufbuild/protobuf';

import type { FactStore } from '../accounts/fact_store.js';
import { About_Kind, PayloadSchema, type Event, type HistoryPage } from '../gen/proto/client_pb.js';
import type { ChatFacts } from '../device/news.js';

export function chatFactsOf({ timerS, pins, head }: HistoryPage): ChatFacts {
  return { timerSeconds: timerS, pins: pins.map(Number), asOf: Number(head) };
}

function timerIn(payload: Uint8Array): Partial<ChatFacts> | undefined {
  try {
    const { content } = fromBinary(PayloadSchema, payload);
    return content.case === 'timer' ? { timerSeconds: content.value.seconds } : undefined;
  } catch {
    return {}; // A payload that only the server can parse must not stop the device from receiving.
  }
}

// Returns undefined if the event affects neither the timer nor the pins, and {} if only the server knows its effect.
function changeBy({ about, body }: Event, pins: number[]): Partial<ChatFacts> | undefined {
  const target = Number(about?.seq);
  const others = pins.filter((pin) => pin !== target);
  if (about?.kind === About_Kind.PIN) return { pins: [...others, target] };
  if (about?.kind === About_Kind.UNPIN || about?.kind === About_Kind.DELETION) return { pins: others };
  // A change of members affects which pins the user sees, and an erased or withheld event may have been a timer.
  return body.case === 'payload' ? timerIn(body.value) : {};
}

export function applyToChatFacts(facts: FactStore, conversation: string, event: Event): void {
  const key = `chat/${conversation}`;
  if (!facts.isInUse(key)) return;
  const known = facts.get<ChatFacts>(key);
  if (known && event.seq <= known.asOf) return;
  const change = changeBy(event, known?.pins ?? []);
  if (!change) return;
  facts.invalidate(key);
  if (known && Object.keys(change).length > 0) facts.set(key, { ...known, ...change, asOf: Number(event.seq) });
}

// A restored server lacks the events above `last`. The earlier timer and pins are not stored, so they are unknown.
export function rewindChatFacts(facts: FactStore, conversation: string, last: number): void {
  const key = `chat/${conversation}`;
  facts.invalidate(key);
  if ((facts.get<ChatFacts>(key)?.asOf ?? 0) > last) facts.set(key, undefined);
}
