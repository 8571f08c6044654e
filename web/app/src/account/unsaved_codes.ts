// The server shows recovery codes only once, so the browser keeps them until the user confirms that they are saved.
import { Records } from '../composer/records.js';
import { recoveryCodesPrefix } from '../local_data.js';

const records = new Records<string[]>(recoveryCodesPrefix);

export function watchUnsavedCodes(): string[] | undefined {
  return records.all.value.get('unsaved');
}
export function setUnsavedCodes(codes: string[] | undefined): void {
  records.set('unsaved', codes);
}
