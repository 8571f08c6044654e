// A user, as other users see them.

export interface Person {
  readonly id: string; // decimal
  readonly handle: string; // what people see
  readonly name: string; // what they show beside it, as it was heard last; anybody may take any. "": nothing
  readonly nickname?: string; // This user's private name for them, if there is one.
  readonly isBot?: true; // Present only for a bot account that an administrator created.
  readonly isGuest?: true; // Present only if an application has created the account for one of its own users.
  // Absent for an active account, and while the user's profile is unknown.
  readonly status?: 'suspended' | 'deleted';
}

// The stored fact from which a Person is updated.
export interface Profile extends Omit<Person, 'id' | 'nickname'> {
  readonly pictureId?: string; // changes with the picture; "" if there is none, and absent if that is unknown
}

// Returns the stand-in for a profile that is unknown.
export function unknownProfile(user: bigint): Profile {
  return { handle: `#${String(user)}`, name: '' };
}
