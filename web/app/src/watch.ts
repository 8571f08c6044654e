// Messages and people of the SDK change in place. A view that shows one says so here, and is drawn anew when it has
// changed: what reads a signal is otherwise drawn only for new properties.
import type { Message } from '@chasqui/client';
import { signal, type Signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import { listVersion } from './session.js';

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
    if (endMs === undefined) return undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const look = (): void => {
      if (endMs <= Date.now()) message?.changed();
      else timer = setTimeout(look, Math.min(endMs - Date.now(), waitMsMax));
    };
    look();
    return () => {
      clearTimeout(timer);
    };
  }, [message, endMs]);
}
export function watchNames(): void {
  void listVersion.value;
}
