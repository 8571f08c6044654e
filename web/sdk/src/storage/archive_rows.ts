// The tables under an archive (row_archive.ts), which IndexedDB and SQLite implement. They make no decisions.
import type { Erasure, KeptConversation } from '../device/news.js';

export interface Row {
  conversation: string;
  seq: number;
  event: Uint8Array;
  expires?: number; // ms
}
// An event that modifies the message `about`, such as an edit, a reaction or a vote.
export interface Remark {
  conversation: string;
  about: number;
  seq: number;
  event: Uint8Array;
}
// Both ends are included. `first` does not exceed `last`, which may be Infinity.
export type Span = [conversation: string, first: number, last: number];

export interface RowReader {
  // These two return the lowest and the highest `limit` rows, both in ascending order.
  firstMessages(span: Span, limit: number): Promise<Row[]>;
  lastMessages(span: Span, limit: number): Promise<Row[]>;
  remarks(about: Span): Promise<Remark[]>;
}

// All calls take effect in their order, even if their results are not awaited.
export interface RowWriter extends RowReader {
  // The rows that have `expires`, the earliest first.
  expiring(limit: number): Promise<Row[]>;
  put(row: Row): void;
  putRemark(remark: Remark): void;
  putConversation(conversation: KeptConversation): void;
  putErasure(erasure: Erasure): void;
  deleteMessages(span: Span): void;
  deleteRemarks(about: Span): void;
  // Unlike deleteRemarks(), this goes by the remarks' own numbers.
  deleteRemarksAbove(conversation: string, seq: number): Promise<void>;
  deleteErasure(erasure: Erasure): void;
  // For a search index. Without `seq`, any message of the conversation may have changed.
  onTextChanged?(conversation: string, seq?: number): void;
}

// Each call is one transaction. A body may run more than once, and may await only the calls of its argument.
export interface RowTables {
  read<Value>(body: (rows: RowReader) => Promise<Value>): Promise<Value>;
  write(body: (rows: RowWriter) => Promise<void>): Promise<void>;
  erasures(): Promise<Erasure[]>;
}
