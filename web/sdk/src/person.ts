// A user, as other users see them.

export interface Person {
  readonly id: string; // decimal
  readonly handle: string; // what people see
  readonly name: string; // what they show beside it, as it was heard last; anybody may take any. "": nothing
  readonly isBot?: true; // Present only for a bot account that an administrator created.
  // As of the last profile() or message to this user. Absent for an active account, and until one of them has told.
  readonly status?: 'suspended' | 'deleted';
}
