// The details of a group for its members, and the dialogs that open over them. All read the stored description.
import type { Group, GroupInfo, GroupIntent, Person } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { ifConfirmed } from '../confirm.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { titleOf } from '../people.js';
import { show } from '../place.js';
import { PendingMark } from '../results/change.js';
import { connection, raiseList } from '../session.js';
import { Avatar } from '../views/avatar.js';
import { Dialog } from '../views/dialog.js';
import { Icon, type IconName } from '../views/icon.js';
import { PicturePicker } from '../views/picture_picker.js';
import { Section } from '../views/settings_section.js';
import { AddMembers } from './add_members.js';
import { pendingChanges, runChange, submitChange, WaitingChanges } from './changes.js';
import { EditGroup } from './edit.js';
import { Links, ShareLink } from './links.js';
import { MemberActions } from './member_actions.js';
import { Banned, Invited, JoinRequests, Members } from './people_lists.js';
import { PermissionsForm } from './permissions.js';
import { may } from './rights.js';
import { useGroupInfo } from './stored.js';
import { groupTexts } from './texts.js';

type Page = 'edit' | 'permissions' | 'add' | 'links' | 'invited' | 'banned';

// Whether the page shows what a change concerns. Members and join requests are marked in their own rows.
function concerns(page: Page, { what, users, isPicture }: GroupIntent, info: GroupInfo | undefined): boolean {
  const rules: Record<Page, boolean> = {
    edit: what === 'edit' && !isPicture,
    permissions: what === 'setPermissions',
    add: what === 'add',
    links: what === 'createLink' || what === 'revokeLink',
    invited: what === 'remove' && info?.invited.some(({ id }) => users.includes(id)) === true,
    banned: what === 'liftBan',
  };
  return rules[page];
}

// `children` are the rows that a direct chat has too.
export function GroupDetails({ group, children }: { group: Group; children: ComponentChildren }): JSX.Element {
  const t = groupTexts();
  const info = useGroupInfo(group);
  const [chosenPage, setPage] = useState<Page>();
  const [managed, setManaged] = useState<{ person: Person; at: DOMRect }>();
  const { isOnline } = connection.value;
  // This fetches unknown names, and the join requests that an older server does not announce.
  useEffect(() => (isOnline ? inBackground(group.info().then(raiseList)) : undefined), [group, isOnline]);

  const isAdmin = may(group, 'manageLinks');
  const isOffered: Record<Page, boolean> = {
    edit: may(group, 'edit'),
    permissions: info !== undefined,
    add: may(group, 'add'),
    links: isAdmin,
    invited: (info?.invited.length ?? 0) > 0,
    banned: (info?.banned.length ?? 0) > 0,
  };
  const page = chosenPage && isOffered[chosenPage] ? chosenPage : undefined;
  useEffect(() => setPage((chosen) => (chosen && isOffered[chosen] ? chosen : undefined)), [page]);
  const opener = (to: Page, icon: IconName, count?: number): JSX.Element | false =>
    isOffered[to] && (
      <button type="button" class="button opens" onClick={() => setPage(to)}>
        <Icon name={icon} /> <span>{t.pages[to]}</span>
        {pendingChanges(group).some((change) => concerns(to, change, info)) && <PendingMark />}{' '}
        {count !== undefined && <small>{count}</small>}
        <Icon name="back" />
      </button>
    );
  return (
    <>
      <Dialog title={texts.value.aboutGroup} kind="settings group-details">
        <div class="about-head">
          <Avatar conversation={group} size="large" />
          <h3>
            <bdi>{titleOf(group)}</bdi>
          </h3>
          {info?.description && <p dir="auto">{info.description}</p>}
          {!info && <p aria-busy={isOnline}>{isOnline ? t.loading : t.needsConnection}</p>}
        </div>
        <WaitingChanges group={group} />
        {info && info.requests.length > 0 && <JoinRequests group={group} people={info.requests} />}
        <div class="settings-group">
          {opener('edit', 'edit')}
          {isOffered.edit && <PictureButtons group={group} />}
          {opener('permissions', 'lock')}
          {children}
        </div>
        {info && (isOffered.add || isAdmin) && (
          <Section icon="link" title={t.newcomers}>
            {opener('add', 'plus')}
            {isAdmin && <ShareLink group={group} />}
            {opener('links', 'link', group.inviteLinks?.length)}
            {opener('invited', 'send', info.invited.length)}
            {opener('banned', 'block', info.banned.length)}
          </Section>
        )}
        {info && <Members group={group} info={info} manage={(person, at) => setManaged({ person, at })} />}
        <Exits group={group} info={info} />
      </Dialog>
      {info && page && <PageDialog group={group} info={info} page={page} close={() => setPage(undefined)} />}
      {info && managed && <MemberActions group={group} info={info} {...managed} close={() => setManaged(undefined)} />}
    </>
  );
}

interface PageProps {
  group: Group;
  info: GroupInfo;
  page: Page;
  close: () => void;
}

function PageDialog({ group, info, page, close }: PageProps): JSX.Element {
  const submit = (change: Promise<unknown>): Promise<void> => submitChange(group, change).then(close);
  return (
    <Dialog title={groupTexts().pages[page]} kind="group-page" close={close}>
      <WaitingChanges group={group} />
      {page === 'edit' && <EditGroup group={group} info={info} submit={submit} />}
      {page === 'permissions' && <PermissionsForm group={group} info={info} submit={submit} />}
      {page === 'add' && <AddMembers group={group} info={info} submit={submit} />}
      {page === 'links' && <Links group={group} />}
      {page === 'invited' && <Invited group={group} invitations={info.invitations} />}
      {page === 'banned' && <Banned group={group} people={info.banned} />}
    </Dialog>
  );
}

function PictureButtons({ group }: { group: Group }): JSX.Element {
  const t = groupTexts();
  const remove = (): void => runChange(group, group.edit({ picture: new Blob() }));
  return (
    <>
      <PicturePicker label={t.changePicture} kind="button" take={(picture) => group.edit({ picture })}>
        <Icon name="image" /> {t.changePicture}
        {pendingChanges(group).some(({ isPicture }) => isPicture) && <PendingMark />}
      </PicturePicker>
      {group.pictureId && (
        <button type="button" class="button" onClick={() => ifConfirmed(t.removePicture, t.removePictureMeans, remove)}>
          <Icon name="trash" /> {t.removePicture}
        </button>
      )}
    </>
  );
}

function Exits({ group, info }: { group: Group; info: GroupInfo | undefined }): JSX.Element {
  const t = groupTexts();
  const title = titleOf(group);
  const isOwner = may(group, 'dissolve');
  const leaveMeans =
    info?.members.length === 1 ? t.lastLeaves : `${t.leaveMeans(title)}${isOwner ? ` ${t.ownerLeaves}` : ''}`;
  const exit = (
    what: string,
    icon: IconName,
    action: string,
    text: string,
    change: () => Promise<void>,
  ): JSX.Element => {
    const isPending = pendingChanges(group).some((one) => one.what === what);
    const run = (): void => {
      runChange(group, change());
      show(undefined);
    };
    return (
      <button type="button" class="button grave" disabled={isPending} onClick={() => ifConfirmed(action, text, run)}>
        <Icon name={icon} /> {action} {isPending && <PendingMark />}
      </button>
    );
  };
  return (
    <div class="settings-group">
      {exit('leave', 'logout', t.leave, leaveMeans, () => group.leave())}
      {isOwner && exit('deleteGroup', 'trash', t.delete, t.deleteMeans(title), () => group.dissolve())}
    </div>
  );
}
