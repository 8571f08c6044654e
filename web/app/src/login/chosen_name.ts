// The display name that the user has typed at sign-up. It is kept until the new account has saved it, because a reload
// or a required TOTP setup may come first.
import type { Account } from '@chasqui/client';

const key = 'chasqui chosen name';

export function keepChosenName({ me }: Account, name: string): void {
  try {
    sessionStorage.setItem(key, JSON.stringify({ user: me.id, name }));
  } catch (error) {
    console.warn('cannot store the display name', error); // This must not fail the sign-up.
  }
}

export async function saveChosenName(account: Account): Promise<void> {
  const chosen = JSON.parse(sessionStorage.getItem(key) ?? 'null') as { user: string; name: string } | null;
  try {
    if (chosen?.user === account.me.id) await account.setProfile({ name: chosen.name });
  } catch (error) {
    if (account.ended) return;
    sessionStorage.removeItem(key);
    throw error;
  }
  sessionStorage.removeItem(key);
}
