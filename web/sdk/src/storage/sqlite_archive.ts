// The tables of an archive in SQLite. There is no search index, so the server searches.
import { base64Decode, base64Encode } from '@bufbuild/protobuf/wire';

import type { Remark, Row, RowWriter, Span } from './archive_rows.js';
import type { Erasure, KeptConversation } from '../device/news.js';
import { RowArchive } from './row_archive.js';
import { bytesOf, type SqlValue, type Transaction } from './sqlite_connection.js';

export const archiveTables = {
  messages: 'conversation TEXT, seq INTEGER, event BLOB, expires INTEGER, PRIMARY KEY (conversation, seq)',
  remarks: 'conversation TEXT, about INTEGER, seq INTEGER, event BLOB, PRIMARY KEY (conversation, about, seq)',
  conversations: 'conversation TEXT PRIMARY KEY, json TEXT',
  erasures: 'conversation TEXT, seq INTEGER, json TEXT, PRIMARY KEY (conversation, seq)',
};
export const archiveIndex = 'CREATE INDEX expiring ON messages (expires) WHERE expires IS NOT NULL';

type Transact = <Value>(body: (transaction: Transaction) => Promise<Value>) => Promise<Value>;

// JSON has no bytes, big integers or infinity, so each becomes an object with one of these members.
interface Tagged {
  $bytes?: string;
  $bigint?: string;
  $infinity?: true;
}

function encode(conversation: KeptConversation): string {
  return JSON.stringify(conversation, function (this: Record<string, unknown>, key, value: unknown): unknown {
    const own = this[key]; // as it was before any toJSON()
    if (ArrayBuffer.isView(own)) return { $bytes: base64Encode(own as Uint8Array) } satisfies Tagged;
    if (typeof own === 'bigint') return { $bigint: String(own) } satisfies Tagged;
    return own === Infinity ? ({ $infinity: true } satisfies Tagged) : value;
  });
}

function decode(json: string): KeptConversation {
  return JSON.parse(json, (_, value: Tagged | null): unknown => {
    if (value?.$bytes !== undefined) return base64Decode(value.$bytes);
    if (value?.$bigint !== undefined) return BigInt(value.$bigint);
    return value?.$infinity ? Infinity : value;
  }) as KeptConversation;
}

const finite = (value: number): number => Math.min(value, Number.MAX_SAFE_INTEGER);
const boundsOf = ([conversation, first, last]: Span): SqlValue[] => [conversation, first, finite(last)];
const ofMessages = 'messages WHERE conversation = ? AND seq BETWEEN ? AND ?';
const ofRemarks = 'remarks WHERE conversation = ? AND about BETWEEN ? AND ?';

function rowsIn(transaction: Transaction): RowWriter {
  const select = async <Found extends Row | Remark>(from: string, ...parameters: SqlValue[]): Promise<Found[]> => {
    const rows = await transaction.query<Found>(`SELECT * FROM ${from}`, ...parameters);
    return rows.map((row) => ({ ...row, event: bytesOf(row.event) }));
  };
  return {
    firstMessages: (span, limit) => select(`${ofMessages} ORDER BY seq LIMIT ?`, ...boundsOf(span), finite(limit)),
    lastMessages: async (span, limit) =>
      (await select(`${ofMessages} ORDER BY seq DESC LIMIT ?`, ...boundsOf(span), finite(limit))).reverse(),
    remarks: (about) => select<Remark>(`${ofRemarks} ORDER BY about, seq`, ...boundsOf(about)),
    expiring: (limit) => select('messages WHERE expires IS NOT NULL ORDER BY expires LIMIT ?', limit),
    put: ({ conversation, seq, event, expires = null }) =>
      transaction.put('messages', conversation, seq, event, expires),
    putRemark: ({ conversation, about, seq, event }) => transaction.put('remarks', conversation, about, seq, event),
    putConversation: (kept) => transaction.put('conversations', kept.conversation, encode(kept)),
    putErasure: (erasure) => transaction.put('erasures', erasure.conversation, erasure.seq, JSON.stringify(erasure)),
    deleteMessages: (span) => transaction.run(`DELETE FROM ${ofMessages}`, ...boundsOf(span)),
    deleteRemarks: (about) => transaction.run(`DELETE FROM ${ofRemarks}`, ...boundsOf(about)),
    async deleteRemarksAbove(conversation, seq) {
      await transaction.query('DELETE FROM remarks WHERE conversation = ? AND seq > ?', conversation, seq);
    },
    deleteErasure: ({ conversation, seq }) =>
      transaction.run('DELETE FROM erasures WHERE conversation = ? AND seq = ?', conversation, seq),
  };
}

export async function openSqliteArchive(read: Transact, write: Transact): Promise<RowArchive> {
  const texts = async (table: string): Promise<string[]> => {
    const rows = await read((transaction) => transaction.query<{ json: string }>(`SELECT json FROM ${table}`));
    return rows.map(({ json }) => json);
  };
  const conversations = (await texts('conversations')).map(decode);
  return new RowArchive(new Map(conversations.map((one) => [one.conversation, one])), {
    read: (body) => read((transaction) => body(rowsIn(transaction))),
    write: (body) => write((transaction) => body(rowsIn(transaction))),
    erasures: async () => (await texts('erasures')).map((json) => JSON.parse(json) as Erasure),
  });
}
