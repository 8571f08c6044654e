// The archive of a browser: its tables in IndexedDB, and a search index beside them.
import type { Archive } from './archive.js';
import type { Remark, Row, RowWriter, Span } from './archive_rows.js';
import { result, type Database } from './database.js';
import type { Erasure, Found, KeptConversation, SearchQuery } from '../device/news.js';
import { RowArchive } from './row_archive.js';
import { search } from '../search/search.js';
import { SearchIndex } from '../search/search_index.js';

export type Write = (stores: string[], act: (transaction: IDBTransaction) => unknown) => Promise<void>;

const stores = ['messages', 'remarks', 'conversations'];

export function createArchive(database: IDBDatabase): void {
  database.createObjectStore('messages', { keyPath: ['conversation', 'seq'] }).createIndex('expires', 'expires');
  database.createObjectStore('remarks', { keyPath: ['conversation', 'about', 'seq'] });
  database.createObjectStore('conversations', { keyPath: 'conversation' });
}

function keysOf([conversation, first, last]: Span): IDBKeyRange {
  return IDBKeyRange.bound([conversation, first], [conversation, last, Infinity]);
}

function all<Value>(from: IDBObjectStore | IDBIndex, keys: IDBKeyRange | null, limit?: number): Promise<Value[]> {
  return result(from.getAll(keys, limit) as IDBRequest<Value[]>);
}

function rowsIn(transaction: IDBTransaction, index?: SearchIndex): RowWriter {
  const store = (name: string): IDBObjectStore => transaction.objectStore(name);
  return {
    firstMessages: (span, limit) => all(store('messages'), keysOf(span), Math.min(limit, 2 ** 31)),
    async lastMessages(span, limit) {
      const found: Row[] = [];
      const request = store('messages').openCursor(keysOf(span), 'prev');
      for (let cursor = await result(request); cursor; cursor = await result(request)) {
        if (found.push(cursor.value as Row) >= limit) break;
        cursor.continue();
      }
      return found.reverse();
    },
    remarks: (about) => all<Remark>(store('remarks'), keysOf(about)),
    expiring: (limit) => all(store('messages').index('expires'), null, limit),
    put: (row) => store('messages').put(row),
    putRemark: (remark) => store('remarks').put(remark),
    putConversation: (conversation) => store('conversations').put(conversation),
    putErasure: (erasure) => store('notes').put(erasure, ['erased', erasure.conversation, erasure.seq]),
    deleteMessages: (span) => store('messages').delete(keysOf(span)),
    deleteRemarks: (about) => store('remarks').delete(keysOf(about)),
    async deleteRemarksAbove(conversation, seq) {
      const keys = await result(store('remarks').getAllKeys(keysOf([conversation, 0, Infinity])));
      for (const key of keys as [string, number, number][]) if (key[2] > seq) store('remarks').delete(key);
    },
    deleteErasure: ({ conversation, seq }) => store('notes').delete(['erased', conversation, seq]),
    onTextChanged: (conversation, seq) =>
      seq === undefined
        ? index?.invalidateAll(transaction, conversation)
        : index?.invalidate(transaction, conversation, seq),
  };
}

export class BrowserArchive extends RowArchive {
  readonly index: SearchIndex;

  private constructor(database: Database, write: Write, conversations: KeptConversation[]) {
    const byId = new Map(conversations.map((one) => [one.conversation, one]));
    const index = new SearchIndex(database, write, byId);
    super(byId, {
      read: (body) => database.run(['messages', 'remarks'], 'readonly', (transaction) => body(rowsIn(transaction))),
      write: (body) => write(stores, (transaction) => body(rowsIn(transaction, index))),
      erasures: () =>
        database.run(['notes'], 'readonly', (transaction) =>
          all<Erasure>(transaction.objectStore('notes'), IDBKeyRange.bound(['erased'], ['erased', []])),
        ),
    });
    this.index = index;
  }

  static async open(database: Database, write: Write): Promise<BrowserArchive> {
    const conversations = await database.run(['conversations'], 'readonly', (transaction) =>
      all<KeptConversation>(transaction.objectStore('conversations'), null),
    );
    return new BrowserArchive(database, write, conversations);
  }
  override stop(): void {
    super.stop();
    this.index.stop();
  }

  override async hasSpareRoom(): Promise<boolean> {
    const estimate = 'storage' in navigator ? await navigator.storage.estimate().catch(() => undefined) : undefined;
    return (estimate?.usage ?? 0) < (estimate?.quota ?? Infinity) / 2;
  }
  search(query: SearchQuery, context: Parameters<NonNullable<Archive['search']>>[1]): Promise<Found[]> {
    return search(this, query, context);
  }
}
