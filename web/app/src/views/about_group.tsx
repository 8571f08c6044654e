// Who is in a group, what they may do, and how others get in.
import type { Group, GroupInfo, Person, Role } from '@chasqui/client';
import type { JSX } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';

import { ifConfirmed } from '../confirm.js';
import { AddMembers } from '../groups/add_members.js';
import { texts } from '../i18n.js';
import { nameOf } from '../people.js';
import { attempt, groupLink, show, showPerson, tell } from '../place.js';
import { reasonOf } from '../reason.js';
import { Face, Name } from './avatar.js';
import { Icon, IconButton } from './icon.js';
import { PicturePicker } from './picture_picker.js';
import { TitleField } from './title_field.js';

const rank: Record<Role, number> = { member: 0, admin: 1, owner: 2 };

export function AboutGroup({ group }: { group: Group }): JSX.Element {
  const t = texts.value;
  const [info, setInfo] = useState<GroupInfo>();
  const [asksApproval, setAsksApproval] = useState(false);
  const [trouble, setTrouble] = useState('');
  const [link, setLink] = useState('');
  const look = useCallback(async () => {
    setInfo(await group.info());
  }, [group]);
  const act = (action: Promise<unknown>): void => {
    setTrouble('');
    action.then(look).catch((error: unknown) => {
      setTrouble(reasonOf(error));
    });
  };
  useEffect(() => {
    act(Promise.resolve());
    return group.account.on('group', ({ group: changed }) => {
      if (changed === group && group.isMember) attempt(look());
    });
  }, [group]);
  if (!info) return <p aria-busy={!trouble}>{trouble || '…'}</p>;
  const own = info.members.find(({ person }) => person.id === group.account.me.id)?.role ?? 'member';
  const may = (what: 'edit' | 'add'): boolean => rank[own] >= rank[info.permissions[what]];
  const copyLink = async (): Promise<void> => {
    const created = group.createLink({ asksApproval }).then(groupLink);
    // Safari allows a clipboard write only during the click, so the write starts now and receives its text later.
    const copy = async (): Promise<void> => {
      if (typeof ClipboardItem === 'undefined') return navigator.clipboard.writeText(await created);
      const text = created.then((url) => new Blob([url], { type: 'text/plain' }));
      return navigator.clipboard.write([new ClipboardItem({ 'text/plain': text })]);
    };
    const copied = copy().then(
      () => t.copied,
      () => t.copyByHand,
    );
    setLink(await created);
    tell(await copied);
  };
  return (
    <>
      <p class="trouble" role="alert">
        {trouble}
      </p>
      {info.description && <p dir="auto">{info.description}</p>}
      {may('edit') && (
        <>
          <Title group={group} info={info} act={act} />
          <p class="buttons">
            <PicturePicker label={t.changeGroupPicture} kind="button" take={(picture) => group.edit({ picture })}>
              <Icon name="edit" /> {t.changeGroupPicture}
            </PicturePicker>
            {group.pictureId && (
              <button
                type="button"
                class="button"
                onClick={() => {
                  ifConfirmed(t.removePicture, t.confirm.removePicture, () => act(group.edit({ picture: new Blob() })));
                }}
              >
                <Icon name="trash" /> {t.removePicture}
              </button>
            )}
          </p>
        </>
      )}
      {info.requests.length > 0 && (
        <>
          <h3>{t.wantToJoin}</h3>
          <ul class="people">
            {info.requests.map((person) => (
              <Member key={person.id} person={person}>
                <IconButton
                  icon="check"
                  label={t.accept}
                  onClick={() => {
                    act(group.answer(person.handle, true));
                  }}
                />
                <IconButton
                  icon="close"
                  label={t.refuse}
                  onClick={() => {
                    act(group.answer(person.handle, false));
                  }}
                />
              </Member>
            ))}
          </ul>
        </>
      )}
      <h3>{t.people(info.members.length)}</h3>
      <ul class="people">
        {info.members.map(({ person, role }) => (
          <Member key={person.id} person={person} role={role}>
            {rank[own] > rank[role] && (
              <select
                aria-label={`${t.whatToDo}: ${person.handle}`}
                value=""
                onChange={(event) => {
                  const { value } = event.currentTarget;
                  event.currentTarget.value = '';
                  if (value === 'remove')
                    ifConfirmed(t.removeFromGroup, t.confirm.removeMember(nameOf(person)), () =>
                      act(group.remove(person.handle)),
                    );
                  else if (value === 'owner')
                    ifConfirmed(t.makeOwner, t.confirm.makeOwner(nameOf(person)), () =>
                      act(group.setRole(person.handle, 'owner')),
                    );
                  else if (value === 'mute')
                    ifConfirmed(t.muteForDay, t.confirm.mute(nameOf(person)), () =>
                      act(group.mute(person.handle, 86_400)),
                    );
                  else if (value) act(group.setRole(person.handle, value as Role));
                }}
              >
                <option value="">⋯</option>
                {own === 'owner' && role === 'member' && <option value="admin">{t.makeAdmin}</option>}
                {own === 'owner' && role === 'admin' && <option value="member">{t.makeMember}</option>}
                {own === 'owner' && <option value="owner">{t.makeOwner}</option>}
                <option value="mute">{t.muteForDay}</option>
                <option value="remove">{t.removeFromGroup}</option>
              </select>
            )}
          </Member>
        ))}
      </ul>
      {may('add') && <AddMembers group={group} info={info} submit={(change) => change} />}
      {rank[own] >= rank.admin && (
        <label class="switch">
          <input
            type="checkbox"
            checked={asksApproval}
            onChange={() => {
              setAsksApproval(!asksApproval);
            }}
          />
          {t.asksApproval}
        </label>
      )}
      {link && (
        <input
          readOnly
          dir="ltr"
          aria-label={t.inviteLink}
          value={link}
          onFocus={(event) => event.currentTarget.select()}
        />
      )}
      <p class="buttons">
        {rank[own] >= rank.admin && (
          <button
            type="button"
            class="button"
            onClick={() => {
              act(copyLink());
            }}
          >
            <Icon name="link" /> {t.copyInvitation}
          </button>
        )}
        <button
          type="button"
          class="button grave"
          onClick={() => {
            ifConfirmed(t.leaveGroup, t.confirm.leave(info.title), () => {
              attempt(group.leave());
              show(undefined);
            });
          }}
        >
          <Icon name="logout" /> {t.leaveGroup}
        </button>
      </p>
    </>
  );
}

interface MemberProps {
  person: Person;
  role?: Role;
  children: JSX.Element | false | (JSX.Element | false)[];
}

function Member({ person, role, children }: MemberProps): JSX.Element {
  const t = texts.value;
  return (
    <li>
      <button
        type="button"
        class="row"
        onClick={() => {
          attempt(showPerson(person.handle));
        }}
      >
        <Face person={person} size="small" />
        <span class="row-text">
          <span>
            <Name person={person} />
          </span>
          {role && role !== 'member' && <small>{t.roles[role]}</small>}
        </span>
      </button>
      {children}
    </li>
  );
}

interface TitleProps {
  group: Group;
  info: GroupInfo;
  act: (action: Promise<unknown>) => void;
}

function Title({ group, info, act }: TitleProps): JSX.Element {
  const t = texts.value;
  const [title, setTitle] = useState(info.title);
  return (
    <form
      class="form in-line"
      onSubmit={(event) => {
        event.preventDefault();
        act(group.edit({ title: title.trim() }));
      }}
    >
      <TitleField title={title} change={setTitle} />
      {title.trim() !== info.title && <button class="button main">{t.save}</button>}
    </form>
  );
}
