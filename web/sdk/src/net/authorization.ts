// The Authorization header of a device's HTTP requests.
import type { Login } from '../platform.js';

export function authorization(login: Login): string {
  return `Bearer ${login.user}.${String(login.device)}.${login.secret}`;
}
