// A group's invite links: the button that copies the usual one, and the list that creates and revokes others.
import type { Group, GroupLink } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { confirm } from '../confirm.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { nameOf } from '../people.js';
import { groupLink } from '../place.js';
import { PendingMark } from '../results/change.js';
import { attempt, tell } from '../results/report.js';
import { connection } from '../session.js';
import { fullTime } from '../times.js';
import { Form } from '../views/form.js';
import { Icon, IconButton } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { ChangeButton, pendingChanges, submitChange } from './changes.js';
import { groupTexts } from './texts.js';

const linksMax = 10; // group_links_max in core/base/bounds.h
const day = 86_400;
const lifetimes = [0, 3_600, day, 7 * day, 30 * day];
const useLimits = [0, 1, 5, 10, 25, 100];

// Safari allows a clipboard write only during the click, so the write starts now and receives its text later.
async function copy(url: Promise<string>): Promise<void> {
  const write = async (): Promise<void> => {
    if (typeof ClipboardItem === 'undefined') return navigator.clipboard.writeText(await url);
    const text = url.then((one) => new Blob([one], { type: 'text/plain' }));
    inBackground(text); // A browser that refuses the write never reads it. The failure of `url` is thrown below.
    return navigator.clipboard.write([new ClipboardItem({ 'text/plain': text })]);
  };
  const [, outcome] = await Promise.all([
    url,
    write().then(
      () => texts.value.copied,
      () => groupTexts().copyByHand,
    ),
  ]);
  tell(outcome);
}

function LinkField({ link }: { link: string }): JSX.Element {
  return (
    <input
      readOnly
      dir="ltr"
      aria-label={groupTexts().inviteLink}
      value={groupLink(link)}
      onFocus={({ currentTarget }) => currentTarget.select()}
    />
  );
}

export function ShareLink({ group }: { group: Group }): JSX.Element {
  watchNames();
  const t = groupTexts();
  const links = group.inviteLinks ?? [];
  const unlimited = links.filter(({ expires, usesMax }) => !expires && usesMax === 0);
  const [chosen, setChosen] = useState<boolean>();
  const asksApproval = chosen ?? unlimited.at(-1)?.asksApproval ?? false;
  const known = unlimited.find((one) => one.link && one.asksApproval === asksApproval)?.link;
  const directCount = links.filter((one) => one.works && !one.asksApproval).length;
  const share = (): Promise<void> =>
    known || connection.peek().isOnline
      ? copy(group.shareLink({ asksApproval }).then(groupLink))
      : Promise.reject(new Error(t.createOnline));
  return (
    <>
      <ChangeButton group={group} change={share}>
        <Icon name="copy" /> {t.copyInviteLink}
      </ChangeButton>
      <div class="form">
        {known && <LinkField link={known} />}
        <label class="setting switch">
          <span>{t.approvalForCopied}</span>
          <input type="checkbox" checked={asksApproval} onChange={() => setChosen(!asksApproval)} />
        </label>
        {asksApproval && directCount > 0 && <small>{t.otherLinksAdmit(directCount)}</small>}
      </div>
    </>
  );
}

export function Links({ group }: { group: Group }): JSX.Element {
  watchNames();
  const t = groupTexts();
  const links = group.inviteLinks ?? [];
  const created = pendingChanges(group).filter(
    ({ what, link }) => what === 'createLink' && !links.some(({ id }) => id === link),
  );
  const count = links.length + created.length;
  return (
    <>
      {count === 0 ? (
        <p>{t.noLinks}</p>
      ) : (
        <ul class="invite-links" aria-label={t.pages.links}>
          {links.map((link) => (
            <LinkRow key={link.id} group={group} link={link} />
          ))}
          {created.map(({ link }) => (
            <li key={link}>
              <span class="row-text">{t.newLink}</span> <PendingMark />
            </li>
          ))}
        </ul>
      )}
      {count < linksMax ? (
        <NewLink group={group} />
      ) : (
        <p class="group-note">{texts.value.refusals['group createLink'].FAILED_PRECONDITION}</p>
      )}
    </>
  );
}

function LinkRow({ group, link: { id, link, by, ...limits } }: { group: Group; link: GroupLink }): JSX.Element {
  watchNames();
  const t = groupTexts();
  const { works, expires, uses, usesMax, asksApproval } = limits;
  const isUsedUp = usesMax !== 0 && uses >= usesMax;
  const facts = [
    t.uses(uses, usesMax),
    works && (expires ? t.expires(fullTime(expires)) : t.neverExpires),
    asksApproval && t.needsApproval,
  ];
  const isPending = pendingChanges(group).some((one) => one.what === 'revokeLink' && one.link === id);
  const revoke = async (): Promise<void> => {
    if (!works || (await confirm({ action: t.revoke, text: t.revokeMeans }))) await group.revokeLink(id);
  };
  return (
    <li>
      <span class="row-text">
        <span>
          {t.createdBy(nameOf(by))} {isPending && <PendingMark />}
          {!works && <span class="account-status">{isUsedUp ? t.usedUp : t.expired}</span>}
        </span>
        <small>{facts.filter(Boolean).join(' · ')}</small>
        {works && (link ? <LinkField link={link} /> : <small>{t.linkIsElsewhere}</small>)}
      </span>
      {works && link && (
        <IconButton
          icon="copy"
          label={texts.value.copyLink}
          onClick={() => attempt(copy(Promise.resolve(groupLink(link))))}
        />
      )}
      <ChangeButton group={group} change={revoke} isPending={isPending} kind="icon-button" label={t.revoke}>
        <Icon name="trash" />
      </ChangeButton>
    </li>
  );
}

function NewLink({ group }: { group: Group }): JSX.Element {
  const t = groupTexts();
  const create = (form: FormData): Promise<void> =>
    submitChange(
      group,
      group.createLink({
        lastsSeconds: Number(form.get('seconds')),
        usesMax: Number(form.get('uses')),
        asksApproval: form.has('approval'),
      }),
    );
  return (
    <Form action={t.createLink} submit={create}>
      <h3>{t.newLink}</h3>
      <label class="setting switch">
        {t.lifetime}
        <select name="seconds">
          {lifetimes.map((seconds) => (
            <option key={seconds} value={seconds}>
              {seconds === 0 ? t.noLimit : t.span(seconds)}
            </option>
          ))}
        </select>
      </label>
      <label class="setting switch">
        {t.useLimit}
        <select name="uses">
          {useLimits.map((count) => (
            <option key={count} value={count}>
              {count === 0 ? t.noLimit : count}
            </option>
          ))}
        </select>
      </label>
      <label class="switch">
        <input type="checkbox" name="approval" /> {t.requireApproval}
      </label>
    </Form>
  );
}
