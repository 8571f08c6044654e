// A device that writes as fast as the server takes it: the client core and its transport, with a store that forgets.
// So that a history of 100,000 messages is there within a minute, by the way every message goes.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { create, type MessageInitShape } from '@bufbuild/protobuf';

import { idBytes, toHex } from '../../sdk/src/base/bytes.js';
import { Core } from '../../sdk/src/device/core.js';
import { useCore } from '../../sdk/src/core_module.js';
import { GroupChangeSchema, PayloadSchema, type Payload } from '../../sdk/src/gen/proto/client_pb.js';
import { logIn } from '../../sdk/src/accounts/login.js';
import type { Login, Store } from '../../sdk/src/platform.js';
import { platform } from '../../sdk/src/platform_node.js';
import { Transport } from '../../sdk/src/device/transport.js';
import { password } from '../../sdk/tests/server.js';

const underWayMax = 4_000;
useCore(readFileSync(process.env['CHASQUI_CORE'] ?? ''));

class Forgetful implements Store {
  readonly records = [];
  readonly said = [];
  readonly sizeBytes = 0;
  #login: Login | undefined;

  reopen = (): Promise<Store> => Promise.resolve(this);
  append = (): Promise<void> => Promise.resolve();
  replace = (): Promise<void> => Promise.resolve();
  login = (): Promise<Login | undefined> => Promise.resolve(this.#login);
  saveLogin = (login: Login): Promise<void> => {
    this.#login = login;
    return Promise.resolve();
  };
  note = (): Promise<undefined> => Promise.resolve(undefined);
  saveNote = (): Promise<void> => Promise.resolve();
  keepFile = (): Promise<string> => Promise.reject(new Error('it sends no files'));
  openFile = (): Promise<never> => Promise.reject(new Error('it sends no files'));
  forgetFiles = (): Promise<void> => Promise.resolve();
  close = (): Promise<void> => Promise.resolve();
}

export class Writer {
  readonly user: bigint;
  readonly #transport: Transport;
  #underWay = 0;
  #refused = '';
  #isSynced = false;
  #wake: () => void = () => undefined;

  private constructor(core: Core, store: Store, login: Login) {
    this.user = BigInt(login.user);
    this.#transport = new Transport(core, platform, store, login, {
      hear: ({ body, status }) => {
        if (body.case === 'received')
          this.#transport.tell({
            case: 'markShown',
            value: { conversation: body.value.conversation, seq: body.value.event?.seq ?? 0n },
          });
        if (body.case === 'synced' || body.case === 'disconnected') this.#isSynced = body.case === 'synced';
        if (body.case !== 'sendAccepted' && body.case !== 'sendRefused') return;
        if (body.case === 'sendRefused') this.#refused = status?.message ?? 'refused';
        this.#underWay--;
        this.#wake();
      },
      failed: (why) => {
        this.#refused = why.message;
        this.#wake();
      },
    });
    this.#transport.start();
  }
  static logIn(server: string, handle: string): Promise<Writer> {
    return Writer.register(server, handle, 'login');
  }
  static async register(server: string, handle: string, kind: 'accounts' | 'login' = 'accounts'): Promise<Writer> {
    const store = new Forgetful();
    await logIn(kind, { server, handle, password, store: '' }, store);
    const core = await Core.load(await platform.module());
    return new Writer(core, store, (await store.login()) as Login);
  }

  async #until(mostUnderWay: number): Promise<void> {
    while (this.#underWay > mostUnderWay && !this.#refused)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    if (this.#refused) throw new Error(this.#refused);
  }
  async #send(conversation: string, payload: Payload): Promise<void> {
    await this.#until(underWayMax);
    this.#underWay++;
    this.#transport.call({ case: 'send', value: { conversation: idBytes(conversation), payload, references: [] } });
  }
  write(conversation: string, text: string): Promise<void> {
    return this.#send(conversation, create(PayloadSchema, { content: { case: 'text', value: text } }));
  }
  async createGroup(title: string, members: bigint[]): Promise<string> {
    const group = toHex(this.#transport.call({ case: 'drawGroup', value: {} }).group);
    const what: MessageInitShape<typeof GroupChangeSchema>['what'] = { case: 'create', value: { title, members } };
    await this.#send(group, create(PayloadSchema, { content: { case: 'change', value: { what } } }));
    return group;
  }
  // Resolves once the server has taken all of it.
  settled(): Promise<void> {
    return this.#until(0);
  }
  async connected(): Promise<void> {
    while (!this.#isSynced) await sleep(50);
  }
  async readAll(): Promise<void> {
    await this.connected();
    for (const { conversation, taken } of this.#transport.call({ case: 'state', value: {} }).conversations)
      this.#transport.call({ case: 'markRead', value: { conversation, seq: taken } });
    await sleep(3_000); // The receipts leave in batches.
  }
  stop(): Promise<void> {
    return this.#transport.stop();
  }
}
