// Random actions for running the group and for timers, including races that make the server refuse a queued action.
import assert from 'node:assert/strict';

import type { Group } from '@chasqui/client';

import { chatTexts } from '../../src/groups/chat_texts.js';
import { refusalText } from '../../src/reason.js';
import type { Actions } from './actions.js';
import { checkScreen, eventually } from './checks.js';
import { Choir, readState } from './choir.js';
import type { Result } from './driver.js';
import type { Feature } from './features.js';
import { changesIn, isAtLeast, memberOf, roleOf, wording, type Change, type State } from './group_changes.js';
import { count, tokensIn } from './model.js';
import { Timers } from './timers.js';

export async function groups(driver: Actions): Promise<Feature> {
  const { scene, model, alerts, refusals } = driver;
  const { page } = scene;
  const elsewhere = (await scene.anaElsewhere.conversation(scene.choir.id)) as Group;
  const choir = new Choir(driver, elsewhere, await readState(scene.choir));
  const timers = new Timers(driver, choir);
  const { chat } = choir;
  const anasRole = (): ReturnType<typeof roleOf> => roleOf(choir.state, 'ana');
  let serial = 0;
  let approvalLink = { link: '', id: '' };
  // Carla reads everything at once, so the read receipts in the group depend only on Ana. She may have been removed.
  driver.carla.on('message', (message) => Promise.allSettled([message.markRead()]));
  driver.afterReconnect.push(() => choir.catchUp());
  // Ana starts as an admin in most rounds, because a member can do little.
  if (model.random(4) > 0) await choir.setAnasRole('admin');

  // Answering is possible only briefly, so it is preferred.
  function pickChange(state: State, handle: string, isQueued = false): [string, Change] | undefined {
    const all = Object.entries(changesIn(state, driver, ++serial)).filter(
      ([, { isAllowed, needsConnection }]) => isAllowed(state, handle) && !(isQueued && needsConnection),
    );
    return (model.random(2) === 0 && all.find(([name]) => name === 'answer' || name === 'add')) || model.pick(all);
  }

  async function changeGroup(): Result {
    const picked = pickChange(await choir.openDetails(), 'ana', !model.isOnline);
    if (picked && !choir.hasQueued) await choir.changeOnPage(...picked);
    else await driver.closeDialogs();
  }
  async function changeGroupElsewhere(): Result {
    const handle = model.random(4) === 0 ? 'ana' : 'beto';
    const picked = pickChange(choir.state, handle);
    if (!picked) return false;
    count(`group change elsewhere: ${picked[0]}`);
    await choir.changeFrom(handle === 'ana' ? elsewhere : scene.choir, picked[1]);
  }
  async function viewGroup(): Result {
    if (model.random(3) === 0) {
      await page.reload();
      await eventually(() => checkScreen(scene, model));
    }
    await choir.openDetails();
    await timers.checkShown(chat);
    await driver.closeDialogs();
  }
  async function changeRole(): Result {
    const role = anasRole();
    if (role !== 'owner')
      return void (await choir.setAnasRole(
        role === 'admin' ? (model.pick(['member', 'owner'] as const) ?? role) : 'admin',
      ));
    const line = (): string => wording(chatTexts().roles.owner('\0'));
    await choir.changeFrom(elsewhere, { bySdk: (group) => group.setRole('beto', 'owner'), line });
  }
  async function askToJoin(): Result {
    if (choir.state.requests.length > 0) return false;
    if (memberOf(choir.state, 'carla')) {
      const remove = changesIn(choir.state, driver, serial)['remove'] ?? assert.fail();
      await choir.changeFrom(anasRole() === 'owner' ? elsewhere : scene.choir, remove);
    }
    if (!choir.state.links.includes(approvalLink.id)) {
      let link = '';
      const bySdk = async (group: Group): Promise<string> => (link = await group.createLink({ asksApproval: true }));
      await choir.changeFrom(scene.choir, { bySdk, line: () => chatTexts().newApprovalLink });
      approvalLink = { link, id: scene.choir.inviteLinks?.find((one) => one.link === link)?.id ?? '' };
    }
    await alerts.setAttention(model.random(3) === 0 ? 'background' : 'active');
    await assert.rejects(driver.carla.join(approvalLink.link), { code: 'FAILED_PRECONDITION' });
    await choir.refresh();
    if (isAtLeast(anasRole(), 'admin')) alerts.expectJoinRequest(chat);
    await eventually(check);
    await eventually(() => alerts.check());
    await alerts.setAttention('active');
  }

  function muteAna(seconds: number): Promise<void> {
    const line = (): string => wording(seconds > 0 ? chatTexts().muted('\0', '\0') : chatTexts().unmuted('\0'));
    return choir.changeFrom(scene.choir, { bySdk: (group) => group.mute('ana', seconds), line });
  }
  async function unmuteAna(): Promise<void> {
    await page
      .locator('.chat:not(:has(.composer)) .read-only', { hasText: wording(driver.t.mutedUntil('\0')) })
      .waitFor();
    await choir.openDetails();
    await driver.closeDialogs();
    await muteAna(0);
    await page.locator('.composer').waitFor();
  }

  // Ana queues a change or a timer, and Beto demotes her, mutes her or makes the same change before she is back.
  async function loseRace(): Result {
    if (!model.isOnline || anasRole() === 'owner') return false;
    if (anasRole() === 'member') await choir.setAnasRole('admin');
    const state = await choir.openDetails();
    await driver.closeDialogs();
    await driver.disconnect();
    const picked = model.random(3) > 0 ? pickChange(state, 'ana', true) : undefined;
    if (picked) {
      await choir.openDetails();
      await choir.changeOnPage(...picked);
    } else await timers.setOnPage(chat);
    const mutes = (!picked || picked[1].act === 'edit') && model.random(3) === 0;
    if (mutes) await muteAna(3_600);
    else if (picked?.[1].hasTarget && model.random(2) === 0) await choir.changeFrom(scene.choir, picked[1]);
    else await choir.setAnasRole('member');
    if (model.random(3) === 0) {
      await page.reload();
      await eventually(() => checkScreen(scene, model));
    }
    await driver.reconnect();
    if (mutes) await unmuteAna();
  }
  // Beto mutes Ana for a moment. If she is offline and has a plain draft, she sends it in vain.
  async function beMuted(): Result {
    if (!model.isOnline || anasRole() === 'owner') return false;
    await driver.open(chat);
    const { edit, files, replyTo } = chat.draft;
    const sendsInVain = !edit && !replyTo && files.length === 0;
    if (sendsInVain) {
      await driver.disconnect();
      await driver.type();
      await driver.send();
      await eventually(() => checkScreen(scene, model));
    }
    const [refused] = chat.queued.splice(0);
    await muteAna(3_600);
    if (refused) {
      await driver.restoreConnection();
      refusals.expect('a message', refusalText({ act: 'send', code: 'PERMISSION_DENIED', message: '' }));
      await driver.click('.unsent .grave');
      await driver.click('.confirmation .grave');
      for (const token of tokensIn(refused.text)) model.erased.add(token);
    }
    await unmuteAna();
  }

  // The chat list marks join requests, and a queued change is listed as pending.
  async function check(): Promise<void> {
    const shown = await page.evaluate(() =>
      ['nav .join-mark', '.pending-actions'].map((one) => !!document.querySelector(one)),
    );
    if (model.isOnline)
      assert.equal(
        shown[0],
        isAtLeast(anasRole(), 'admin') && choir.state.requests.length > 0,
        'the mark of a join request',
      );
    else if (chat.queued.some(({ state }) => state === 'change')) assert.ok(shown[1], 'the notice of a pending change');
  }

  return {
    actions: {
      changeGroup: { weight: 5, run: changeGroup },
      changeGroupElsewhere: { weight: 3, run: changeGroupElsewhere },
      viewGroup: { weight: 1, run: viewGroup },
      changeRole: { weight: 2, run: changeRole },
      askToJoin: { weight: 2, run: askToJoin },
      loseRace: { weight: 2, run: loseRace },
      beMuted: { weight: 1, run: beMuted },
      setTimer: { weight: 2, run: () => timers.setOnPage(model.pick(model.chats) ?? chat) },
      setTimerElsewhere: { weight: 1, run: () => timers.setElsewhere(model.pick(model.chats) ?? chat) },
    },
    check,
  };
}
