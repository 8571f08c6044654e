// The services that a conversation needs from its account. Account implements them.
import type { Call } from '../calls/call.js';
import type { Core } from '../device/core.js';
import type { ChasquiError } from '../base/error.js';
import type { Lifetime } from '../base/lifetime.js';
import type { Message } from './message.js';
import type { Attached, Operations } from '../device/news.js';
import type { Parents } from './parents.js';
import type { Person } from '../people/person.js';
import type { RestoreLog } from '../restore/restore_log.js';
import type { Views } from './views.js';
import type { LineChanges } from '../net/line_changes.js';

export interface Draft extends Omit<Parameters<Operations['send']>[0], 'conversation' | 'key' | 'files'> {
  prepareFiles: () => Attached[] | Promise<Attached[]>;
}

export interface ConversationHost {
  readonly me: Person;
  readonly userId: bigint;
  readonly deviceNumber: number;
  readonly core: Core;
  readonly line: LineChanges;
  readonly isOnline: boolean;
  readonly isSynced: boolean;
  readonly serverTimeMs: number;
  readonly lifetime: Lifetime;
  readonly restores: RestoreLog;
  readonly views: Views;
  readonly conversations: Parents['conversation'][];
  readonly sending: Message[];
  readonly facts: { profile(person: { id: string }): { follow(): () => void } };

  // Runs an operation on the device, which may be in another tab.
  ask<Name extends keyof Operations>(name: Name, ...args: Parameters<Operations[Name]>): ReturnType<Operations[Name]>;
  // Queues `message` for sending. A failure is reported through the message's state.
  write(message: Message, draft: Draft): void;
  startCall(conversation: Parents['conversation'], hasVideo: boolean): Promise<Call>;
  // Emits the `receipt` event for `message`.
  ticked(message: Message): void;
  // Emits the `error` event, or logs the error if that event has no listener.
  report(error: ChasquiError): void;
  // Reloads the state of all conversations from the device.
  refresh(): Promise<void>;
  random(bytes: number): Uint8Array;

  // Returns the cached person, whose username is a placeholder until learn() has fetched it.
  person(user: bigint): Person;
  learn(users: bigint[]): Promise<void>;
  // Resolve usernames to user IDs.
  user(who: string | Pick<Person, 'id'>): Promise<bigint>;
  users(all: (string | Pick<Person, 'id'>)[]): Promise<bigint[]>;
}
