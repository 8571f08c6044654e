// The device's copy of the history, which lets an application open, scroll and search without a server.
// row_archive.ts implements it. A store without one reads the history from the server.
import type { ChasquiError } from '../base/error.js';
import type { Event } from '../gen/proto/client_pb.js';
import type { Erasure, Found, KeptConversation, KeptEvents, SearchQuery, Stretch } from '../device/news.js';
import type { Term } from '../search/search_block.js';

// Writes return immediately and take effect in order. Those of one turn of the event loop are atomic. A read sees all
// earlier writes. Content that is deleted, hidden or expired must leave the disk, including any index.
export interface Archive {
  // The device sets these four.
  onErased: (erasures: Erasure[]) => void; // called once the content of these messages is no longer on disk
  onFailed: (why: ChasquiError) => void; // Nothing is written after a failure. The next run recovers from the journal.
  serverTimeMs: () => number; // Messages expire by this clock.
  untrustedForMs: () => number; // how much longer that clock must not be used for erasing

  // A small record for each conversation, which is in memory.
  conversations(): KeptConversation[];
  conversation(id: string): KeptConversation | undefined;
  keep(conversation: string, change: Partial<KeptConversation>): void;

  // Events may come in any order, and more than once.
  add(conversation: string, event: Event): void;
  // `ranges` lists all messages that were deleted "for me", including those that have not arrived yet.
  hide(conversation: string, ranges: number[]): void;
  // Removes the events above `last`, which a restored server lacks.
  rewind(conversation: string, last: number): void;
  // Erases the disappearing messages that are due, and each later one in time.
  expire(): void;
  // Erases the messages that the server has dated before `cutoffMs`.
  eraseBefore(cutoffMs: number): void;
  // The erased messages whose files the application may still have cached, until each is confirmed.
  pendingErasures(): Promise<Erasure[]>;
  confirmErasure(erasure: Erasure): void;

  // The stored messages of a range, with the events that modify them. It does not look at the conversation's gaps.
  page(range: Stretch): Promise<KeptEvents>;
  // The stored events that modify the messages from `first` to `last`, even if those messages are not stored.
  remarks(conversation: string, first: number, last: number): Promise<Event[]>;
  // Returns the newest matches. `user` is the account's user ID. Only numbers `above` that of a conversation count.
  // If an archive lacks this method, the server searches.
  search?(
    query: SearchQuery,
    context: { terms: Term[]; user: string; above: (conversation: string) => number },
  ): Promise<Found[]>;

  // Whether the disk has room for history that the device does not need.
  hasSpareRoom(): Promise<boolean>;
  // Resolves once all writes are on disk, or have failed.
  settled(): Promise<void>;
}
