// Shows the group behind an invite link or an invitation, and asks whether to join it.
import { parseGroupLink, type Group, type GroupPreview } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { sheet, show } from '../place.js';
import { isRefusal } from '../reason.js';
import { ActionStatus, useAction } from '../results/action.js';
import { attempt } from '../results/report.js';
import { account, connection, raiseList } from '../session.js';
import { Avatar, Name } from '../views/avatar.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { Icon } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { groupTexts } from './texts.js';

// 'unknown' means that the server gave no preview, for example because it is too old. Joining may still work.
type Previewed = GroupPreview | 'invalid' | 'unknown';

const refreshMs = 5_000;

function preview(link: string): Promise<Previewed> {
  return account()
    .previewGroup(link)
    .catch((error: unknown) => (isRefusal(error) && error.code === 'PERMISSION_DENIED' ? 'invalid' : 'unknown'));
}

// The server does not announce that a request was declined, so this reads the preview again while the page is visible.
// Returns the function that stops it.
function watchRequest(link: string, onEnd: (now: Previewed) => void): () => void {
  let isStopped = false;
  let timer: ReturnType<typeof setTimeout>;
  const refresh = async (): Promise<void> => {
    const now = document.hidden || !connection.peek().isOnline ? 'unknown' : await preview(link);
    if (isStopped) return;
    if (now === 'unknown' || (now !== 'invalid' && now.hasRequested)) wait();
    else onEnd(now);
  };
  const wait = (): void => void (timer = setTimeout(() => inBackground(refresh()), refreshMs));
  wait();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

export function Join({ link: pasted }: { link: string }): JSX.Element {
  const link = parseGroupLink(pasted);
  return (
    <Dialog title={texts.value.joinGroup} kind="join">
      {link ? <Offer key={link} link={link} /> : <p>{texts.value.refusals['group join'].INVALID_ARGUMENT}</p>}
    </Dialog>
  );
}

function Offer({ link }: { link: string }): JSX.Element {
  watchNames();
  const t = groupTexts();
  const [id = '', secret] = link.split('.');
  const group = account().conversations.find((one) => one.id === id) as Group | undefined;
  const [previewed, setPreviewed] = useState<Previewed>();
  const [hasWaited, setWaited] = useState(false);
  const action = useAction();
  useEffect(() => inBackground(preview(link).then(setPreviewed)), [link]);

  const known = typeof previewed === 'object' ? previewed : undefined;
  const isMember = group?.may('leave') === true || known?.isMember === true;
  const isInvited = !secret && group?.isInvitation === true;
  const title = known?.title ?? (isMember || isInvited ? group?.name : '');
  const sender = isInvited ? group.invitation?.by : undefined;
  const isInvalid = !isMember && previewed === 'invalid';
  const mayJoin = !isMember && !isInvalid && !known?.hasRequested && (isInvited || previewed !== undefined);
  const isWaiting = known?.hasRequested === true;
  useEffect(() => {
    if (!isWaiting) return undefined;
    setWaited(true);
    return watchRequest(link, setPreviewed);
  }, [link, isWaiting]);

  const join = async (): Promise<void> => {
    const opened = sheet.peek();
    try {
      const joined = await account().join(link);
      if (sheet.peek() === opened) show(joined);
    } catch (error) {
      // The server uses this code for a request that awaits approval, for a member, and for a full group.
      if (!isRefusal(error) || error.code !== 'FAILED_PRECONDITION') throw error;
      const now = await preview(link);
      if (typeof now !== 'object') throw error;
      setPreviewed(now);
      if (!now.hasRequested && !now.isMember) throw new Error(t.isFull, { cause: error });
    }
  };
  const decline = async (): Promise<void> => {
    const opened = sheet.peek();
    await group?.declineInvitation();
    raiseList();
    if (sheet.peek() === opened) closeSheet();
  };

  const status = (): string => {
    if (isMember) return t.alreadyMember;
    if (isInvalid && hasWaited) return t.requestUnknown;
    if (isInvalid) return secret ? t.invalidLink : t.invalidInvitation;
    if (isWaiting) return t.awaitsApproval;
    if (hasWaited) return t.requestClosed;
    if (!connection.value.isOnline) return t.joinOnline;
    if (isInvited) return t.declineIsPrivate;
    if (!previewed) return t.loading;
    return known?.asksApproval ? t.approvalFirst : t.invited;
  };
  const cannotAct = action.isPending || !connection.value.isOnline;
  return (
    <>
      <div class="about-head">
        {group && (isMember || isInvited) ? (
          <Avatar conversation={group} size="large" />
        ) : (
          <span class="avatar large">
            <Icon name={isInvalid ? 'failed' : known?.hasRequested ? 'clock' : 'group'} />
          </span>
        )}
        {title && (
          <h3>
            <bdi>{title}</bdi>
          </h3>
        )}
        {known?.memberCount !== undefined && <small>{texts.value.people(known.memberCount)}</small>}
        {sender && (
          <p>
            {t.sender} <Name person={sender} />
          </p>
        )}
        <p role="status">{status()}</p>
      </div>
      <ActionStatus action={action} />
      <p class="buttons">
        {!isInvited && (
          <button type="button" class="button" autofocus onClick={closeSheet}>
            {mayJoin ? texts.value.notNow : texts.value.done}
          </button>
        )}
        {isInvited && (
          <button type="button" class="button grave" disabled={cannotAct} onClick={() => action.run(decline())}>
            {t.decline}
          </button>
        )}
        {mayJoin && (
          <button type="button" class="button main" disabled={cannotAct} onClick={() => action.run(join())}>
            {known?.asksApproval ? t.askToJoin : t.join}
          </button>
        )}
        {isMember && (
          <button type="button" class="button main" onClick={() => attempt(account().conversation(id).then(show))}>
            {t.openChat}
          </button>
        )}
      </p>
    </>
  );
}
