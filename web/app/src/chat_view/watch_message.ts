// Messages and people of the SDK change in place. A view subscribes to them here, so that it renders again after a
// change. A component that reads a signal would otherwise render only for new properties.
import type { Conversation, Message } from '@chasqui/client';
import { signal, type Signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';

import { findMessage } from '../message_lookup.js';

const waitMsMax = 3_600_000; // a timer cannot wait for months
const versions = new WeakMap<Message, Signal<number>>();

export function watch(message: Message): void {
  const version = versions.get(message) ?? signal(0);
  if (!versions.has(message)) {
    versions.set(message, version);
    message.on('change', () => version.value++);
  }
  void version.value;
}
// Likewise, and when it disappears, which nobody tells.
export function useMessage(message: Message | undefined): void {
  if (message) watch(message);
  const endMs = message?.disappears?.getTime();
  useEffect(() => {
    if (!message || endMs === undefined) return undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const look = (): void => {
      const waitMs = endMs - message.conversation.account.serverTimeMs;
      if (waitMs <= 0) message.changed();
      else timer = setTimeout(look, Math.min(waitMs, waitMsMax));
    };
    look();
    return () => {
      clearTimeout(timer);
    };
  }, [message, endMs]);
}
// Loads and watches the message with that number. Returns undefined while it loads, and null if it is unavailable.
export function useMessageAt(conversation: Conversation, number: number): Message | null | undefined {
  const [loaded, setLoaded] = useState<{ number: number; message: Message | null }>();
  const message = conversation.messages.get(number) ?? (loaded?.number === number ? loaded.message : undefined);
  useMessage(message ?? undefined);
  useEffect(() => {
    if (message) return undefined;
    const load = (): void =>
      void findMessage(conversation, number)
        .catch(() => undefined)
        .then((found) => setLoaded({ number, message: found ?? null }));
    load();
    return conversation.account.on('connection', load);
  }, [conversation, number, !message]);
  return message;
}
