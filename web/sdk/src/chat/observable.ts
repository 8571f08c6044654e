// The base class of Timeline and ChatList: an immutable snapshot, and one event for all its changes.
import type { ConversationHost } from './conversation_host.js';
import { Emitter } from '../base/emitter.js';
import { listenerError } from '../base/error.js';
import type { Lifetime } from '../base/lifetime.js';
import type { View } from './views.js';

/**
 * `snapshot` is frozen, and stays the same object until something changes. Its messages and conversations are the
 * account's usual objects, which change in place, and each such change makes a new snapshot. `change` is emitted once
 * for several changes.
 *
 * Until you call `close()`, it counts as a `message` listener for what it shows.
 */
export abstract class Observable<Snapshot extends object> extends Emitter<{ change: Snapshot }> {
  /** @internal */
  protected readonly host: ConversationHost;
  #snapshot: Snapshot | undefined;
  #isScheduled = false;
  #unregister: (() => void) | undefined;

  /** @internal */
  constructor(host: ConversationHost) {
    super(['change']);
    this.host = host;
  }

  /** The current state. */
  get snapshot(): Snapshot {
    return (this.#snapshot ??= Object.freeze(this.build()));
  }
  /**
   * Calls `listener` with the current snapshot, and again after each change. Returns a function that removes it. It is
   * bound, so you can pass it to React's `useSyncExternalStore()`, and it makes this object a Svelte store.
   */
  readonly subscribe = (listener: (snapshot: Snapshot) => unknown): (() => void) => {
    const stop = this.on('change', listener);
    listener(this.snapshot);
    return stop;
  };
  /** Stops following the account. The snapshot no longer changes. */
  close(): void {
    this.#snapshot = this.snapshot;
    this.#unregister?.();
    this.#unregister = undefined;
  }

  protected abstract build(): Snapshot;
  // Runs `emit` later, so that a burst of changes causes one event.
  protected abstract defer(emit: () => void): void;

  protected get isOpen(): boolean {
    return this.#unregister !== undefined && !this.host.lifetime.isOver;
  }
  /** @internal */
  protected register(view: View): void {
    this.#unregister = this.host.views.add(view);
  }
  protected invalidate(): void {
    if (!this.#unregister) return;
    this.#snapshot = undefined;
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.defer(() => {
      this.#isScheduled = false;
      if (this.#unregister) void this.emit('change', this.snapshot);
    });
  }
  protected lifetimeOf(): Lifetime {
    return this.host.lifetime;
  }
  protected onListenerError(error: unknown, name: string): void {
    this.host.report(listenerError(error, name));
  }
}
