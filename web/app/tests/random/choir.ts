// The group as the server has it, which Beto reads, and the steps that change it from the page or from another client.
// Beto always remains an admin or the owner, so that he sees the links and the join requests.
import assert from 'node:assert/strict';

import type { Group } from '@chasqui/client';

import { chatTexts } from '../../src/groups/chat_texts.js';
import { groupTexts } from '../../src/groups/texts.js';
import { refusalText } from '../../src/reason.js';
import type { Actions } from './actions.js';
import { checkLinesOnServer, eventually } from './checks.js';
import { roleOf, wording, type Change, type State } from './group_changes.js';
import { readView, viewOf, wordsOfView } from './group_view.js';
import { count, newLine, type Chat } from './model.js';
import { Remembered } from './remembered.js';

export async function readState(group: Group): Promise<State> {
  const info = await eventually(() => group.info());
  const links = group.inviteLinks ?? assert.fail();
  // The test's mutes and links last an hour by the server's clock.
  for (const end of [...info.members.map(({ mutedUntil }) => mutedUntil), ...links.map(({ expires }) => expires)])
    assert.ok(
      !end || Math.abs(Number(end) - Date.now() - 2_700_000) < 960_000,
      `a mute or link ends at ${String(end)}`,
    );
  assert.ok(links.every(({ works }) => works));
  return { ...info, links: links.map(({ id }) => id) };
}

export class Choir {
  readonly chat: Chat;
  readonly #stored: Remembered<State>;
  #isOutdated = false; // A queued change has reached the server.

  constructor(
    private readonly driver: Actions,
    readonly elsewhere: Group, // the side of Ana's other device
    initial: State,
  ) {
    this.chat = driver.model.chats.find(({ remote }) => remote.isGroup) ?? assert.fail();
    this.#stored = new Remembered(driver.model, initial);
  }

  get state(): State {
    return this.#stored.current;
  }
  // The outcome of a second queued change would depend on that of the first.
  get hasQueued(): boolean {
    return this.chat.queued.some(({ line }) => line);
  }

  async refresh(): Promise<void> {
    const state = await readState(this.driver.scene.choir);
    this.#stored.update(state);
    this.driver.model.whenOnline(() => (this.chat.title = state.title));
  }
  async changeFrom(group: Group, { bySdk, line }: Pick<Change, 'bySdk' | 'line'>): Promise<void> {
    await eventually(() => group.info()); // The SDK's permissions start from its last description.
    await bySdk(group);
    const item = newLine('change', group === this.elsewhere, line);
    this.driver.model.whenOnline(() => this.chat.items.push(item));
    await this.refresh();
    if (this.driver.model.isOnline) await eventually(() => checkLinesOnServer(this.chat));
  }
  // Beto, who must be the owner, changes Ana's role.
  async setAnasRole(role: 'member' | 'admin' | 'owner'): Promise<void> {
    const learnsOfRequest = roleOf(this.state, 'ana') === 'member' && this.state.requests.length > 0;
    const line = (): string => wording(chatTexts().roles[role]('\0'));
    await this.changeFrom(this.driver.scene.choir, { bySdk: (group) => group.setRole('ana', role), line });
    if (!learnsOfRequest) return;
    const { alerts, model, scene } = this.driver;
    alerts.expectJoinRequest(this.chat, false);
    // The alert depends on what Ana sees when the page learns of the request, so she waits for that.
    if (model.isOnline) await scene.page.locator('nav .join-mark').waitFor();
  }

  // Opens the details and checks them. Returns the state that they show.
  async openDetails(): Promise<State> {
    const { driver } = this;
    const { model, scene } = driver;
    await driver.open(this.chat);
    await driver.click('.chat .head');
    await driver.click('.opens', groupTexts().pages.permissions);
    const state = await eventually(async () => {
      const shown = await scene.page.evaluate(readView, wordsOfView());
      return this.#stored.match(shown, (one) => one && viewOf(one, model.isOnline)) ?? assert.fail();
    });
    const isWaiting = this.chat.queued.some((item) => item.state === 'change');
    const notes = await scene.page.locator('.group-page .group-note').allTextContents();
    assert.deepEqual(notes, isWaiting ? [groupTexts().waitingChanges(1)] : []);
    count(`group shown ${model.isOnline ? 'online' : isWaiting ? 'with a pending change' : 'offline'}`);
    await driver.closeDialogs(1);
    return state;
  }
  // The details must be open.
  async changeOnPage(name: string, change: Change): Promise<void> {
    const { driver, chat } = this;
    await change.onPage();
    const item = newLine('change', true, change.line);
    count(`group change on the page: ${name}`);
    if (driver.model.isOnline) {
      chat.items.push(item);
      await eventually(() => checkLinesOnServer(chat));
      await this.refresh();
    } else {
      item.isRefused = () => this.#decide(name, change);
      chat.queued.push(item);
      await driver.scene.page.locator('.group-details .group-note').waitFor();
    }
    await driver.closeDialogs();
  }
  #decide(name: string, { act, isAllowed, hasTarget, isReached }: Change): boolean {
    const { state } = this;
    const { refusals } = this.driver;
    const code = !isAllowed(state, 'ana') ? 'PERMISSION_DENIED' : hasTarget?.(state) === false && 'NOT_FOUND';
    if (isReached?.(state)) refusals.expectDismissed(name);
    else if (code) refusals.expect(`${name} (${code})`, refusalText({ act: `group ${act}`, code, message: '' }));
    else this.#isOutdated = true;
    return Boolean(code || isReached?.(state));
  }
  // Call this after reconnecting, before anything compares the group with the model.
  async catchUp(): Promise<void> {
    if (this.#isOutdated) await this.refresh();
    this.#isOutdated = false;
  }
}
