// The requests that need neither a login nor a store.
import { asError } from '../base/error.js';
import { postOnce, sendRequest } from '../net/http_request.js';
import { tokenOf } from '../base/pasted.js';
import { parseServers, Servers } from '../net/servers.js';

export interface ServerOptions {
  server?: string | string[];
}
export interface ResetPasswordOptions extends ServerOptions {
  link: string; // or only its token
  password: string;
}
export interface ServerSettings {
  registration: 'open' | 'invite' | 'closed';
  passwordLogin: boolean;
  directory: boolean;
  ssoName: string | undefined; // the name of the identity provider, if there is one
  push: boolean;
  linkPreviews: boolean;
  calls?: true; // Present if the server has a TURN relay.
}

type SettingsJson = Partial<Pick<ServerSettings, 'registration' | 'directory' | 'push' | 'calls'>> & {
  password_login?: boolean;
  link_previews?: boolean;
  sso_name?: string;
};

export async function serverSettings({ server }: ServerOptions): Promise<ServerSettings> {
  return settingsOf(new Servers(parseServers(server)));
}

/** @internal */
export async function settingsOf(servers: Servers): Promise<ServerSettings> {
  const json = await sendRequest<SettingsJson>(servers, { method: 'GET', path: '/v1/settings' }).catch(
    (error: unknown): SettingsJson => {
      if (asError(error).code !== 'NOT_FOUND') throw error;
      return {}; // An older server lacks this route, and behaves like the defaults.
    },
  );
  const { registration = 'open', password_login: passwordLogin = true, directory = false, sso_name: ssoName } = json;
  const { push = false, link_previews: linkPreviews = false } = json;
  return { registration, passwordLogin, directory, ssoName, push, linkPreviews, ...(json.calls && { calls: true }) };
}

export async function resetPassword({ server, link, password }: ResetPasswordOptions): Promise<{ handle: string }> {
  const body = { token: tokenOf(link) ?? '', password };
  const { handle } = await postOnce(new Servers(parseServers(server)), '/v1/password-reset', body);
  return { handle: String(handle) };
}
