// What a message says.
import { create } from '@bufbuild/protobuf';

import { toHex } from '../base/bytes.js';
import type { CallOutcome } from '../calls/call_outcome.js';
import { SharedFile, type FileLinks } from '../files/shared_file.js';
import {
  ContactSchema,
  LocationSchema,
  PollSchema,
  TimerSchema,
  type GroupChange,
  type Payload,
} from '../gen/proto/client_pb.js';
import { detailsOf, peopleOf, type ChangeDetails } from '../groups/group_change.js';
import type { Person } from '../people/person.js';

export interface Place {
  /** In degrees, like `longitude`. */
  latitude: number;
  longitude: number;
  accuracyMeters?: number;
  name?: string;
}
export interface Contact {
  name?: string;
  phone?: string;
  /** The ID of a user of this server. */
  id?: string;
}
export interface Poll {
  question: string;
  /** 2 to 12 options. */
  options: string[];
  /** How many options one vote may choose. The default is 1. */
  choicesMax?: number;
}

/**
 * The content of a message, by its `kind`.
 * - `change`: A group has changed. `what` names the change, and `people` are the users whom it concerns. `title` and
 *   `picture` (see `Group.pictureId`) are present if it sets them. A `remove` has `withdrawsInvitation` if the user was
 *   only invited.
 * - `timer`: Later messages disappear after `seconds`, unless that is 0.
 * - `call`: Its answer and its end are `update` events. `outcome` is absent until somebody ends it.
 * - `sealed`: Bytes that the sending application has encrypted.
 * - `deleted`: `byModerator` is set if a server administrator has removed the message.
 * - `expired`: Its timer has run out, or a retention period that applies to clients has.
 * - `unknown`: It needs a later version of the SDK.
 */
export type Content =
  | { kind: 'text'; text: string }
  | { kind: 'files'; text: string; files: SharedFile[] }
  | ({ kind: 'place' } & Place)
  | ({ kind: 'contact' } & Contact)
  | ({ kind: 'poll' } & Poll)
  // Of a group, if history() was asked for them: what, e.g. "add", whom it is about, and how the group shows itself
  // from then on (Group.pictureId). `withdrawsInvitation`: the user of a "remove" was invited, and not a member.
  | ({
      kind: 'change';
      what: string;
      people: Person[];
      title?: string;
      picture?: string;
      withdrawsInvitation?: true;
    } & ChangeDetails)
  | { kind: 'timer'; seconds: number } // what is sent after it disappears after so long; 0: it stays
  // `outcome` is absent while it lasts, and if the caller has vanished without ending it.
  | { kind: 'call'; hasVideo: boolean; isAnswered: boolean; outcome?: CallOutcome; durationSeconds?: number }
  | { kind: 'sealed'; bytes: Uint8Array } // encrypted end to end
  | { kind: 'deleted'; byModerator?: true } // A server administrator removed it.
  | { kind: 'expired' }
  | { kind: 'unknown' }; // of a later version

const degree = 1e7;

export type PayloadContent = Payload['content'];

const pictureHashBytes = 32;

// By what a group's picture is known: it changes with it. "": there is none.
export function pictureId(hash: Uint8Array): string {
  return hash.length === pictureHashBytes ? toHex(hash) : '';
}
// What a change says of how a group shows itself.
export function shownBy({ what }: GroupChange): { title?: string; picture?: string } {
  if (what.case !== 'create' && what.case !== 'edit') return {};
  const { title, picture } = what.value;
  return {
    ...(title === undefined ? {} : { title }),
    ...(picture === undefined ? {} : { picture: pictureId(picture) }),
  };
}

export function contentOf(payload: Payload, links: FileLinks, person: (user: bigint) => Person): Content {
  const { content } = payload;
  switch (content.case) {
    case 'change': {
      const { what } = content.value;
      const people = peopleOf(content.value).map(person);
      return {
        kind: 'change',
        what: what.case ?? 'unknown',
        people,
        ...shownBy(content.value),
        ...detailsOf(content.value, person),
      };
    }
    case 'text':
      return { kind: 'text', text: content.value };
    case 'files': {
      const files = content.value.attachments.map((attachment) => new SharedFile(attachment, links));
      return { kind: 'files', text: content.value.caption, files };
    }
    case 'location': {
      const { latitudeE7, longitudeE7, accuracyM, name } = content.value;
      return {
        kind: 'place',
        latitude: latitudeE7 / degree,
        longitude: longitudeE7 / degree,
        accuracyMeters: accuracyM,
        name,
      };
    }
    case 'contact': {
      const { name, phone, user } = content.value;
      return { kind: 'contact', name, phone, ...(user === 0n ? {} : { id: String(user) }) };
    }
    case 'poll': {
      const { question, options, choicesMax } = content.value;
      return { kind: 'poll', question, options, choicesMax: Math.max(1, choicesMax) };
    }
    case 'timer':
      return { kind: 'timer', seconds: content.value.seconds };
    case 'call':
      return { kind: 'call', hasVideo: content.value.hasVideo, isAnswered: false };
    case 'sealed':
      return { kind: 'sealed', bytes: content.value };
    default:
      return { kind: 'unknown' };
  }
}

export function placeContent({ latitude, longitude, accuracyMeters = 0, name = '' }: Place): PayloadContent {
  const value = {
    latitudeE7: Math.round(latitude * degree),
    longitudeE7: Math.round(longitude * degree),
    accuracyM: Math.round(accuracyMeters),
    name,
  };
  return { case: 'location', value: create(LocationSchema, value) };
}
export function contactContent({ name = '', phone = '', id = '0' }: Contact): PayloadContent {
  return { case: 'contact', value: create(ContactSchema, { name, phone, user: BigInt(id) }) };
}
export function pollContent({ question, options, choicesMax = 1 }: Poll): PayloadContent {
  return { case: 'poll', value: create(PollSchema, { question, options, choicesMax }) };
}
export function timerContent(seconds: number): PayloadContent {
  return { case: 'timer', value: create(TimerSchema, { seconds }) };
}
