// A SCIM client. Like all other responses, these are validated against the OpenAPI document.
import { until } from '../../harness/node/until.mjs';
import { assertHas, pluck } from './assertions.ts';
import { bodyOf, type Client, fails, type Schemas } from './client.ts';

export const scimPath = '/v1/scim/v2';
export const userSchema = 'urn:ietf:params:scim:schemas:core:2.0:User';
export const groupSchema = 'urn:ietf:params:scim:schemas:core:2.0:Group';
const patchSchema = 'urn:ietf:params:scim:api:messages:2.0:PatchOp';

export interface Resource {
  id: string;
}
export type ScimGroup = Schemas['ScimGroup'] & Resource;
export type ScimUser = Schemas['ScimUser'] & Resource & { userName: string };

export const accountOf = (user: ScimUser) => {
  const { handle = '', suspended } = user['urn:chasqui:scim:2.0:User'] ?? {};
  return { handle, suspended };
};

export const references = (...users: Resource[]) => users.map(({ id }) => ({ value: id }));

// Returns the error's detail.
export async function failsAs(call: Promise<unknown>, status: number, scimType?: string): Promise<string> {
  const error = (await fails(call, status)) as unknown as Schemas['ScimError'];
  assertHas(error, { schemas: ['urn:ietf:params:scim:api:messages:2.0:Error'], status: String(status), scimType });
  return error.detail;
}

// A chat can follow its SCIM group after the response, and may not exist until then.
export async function untilMembers(admin: Client, group: Resource, ...members: Resource[]): Promise<void> {
  const expected = pluck(members, 'id').sort().join();
  await until(`the chat has the members ${expected}`, async () => {
    const response = await admin.attempt('get_managed_group', { conversation: group.id });
    if (response.status === 404) return false;
    const users = pluck((await bodyOf<Schemas['ManagedGroup']>(response)).members, 'user');
    return pluck(users, 'id').sort().join() === expected;
  });
}

export class ScimClient {
  constructor(readonly caller: Client) {}

  raw(method: string, path: string, body?: object | string): Promise<Response> {
    const headers = { 'Content-Type': 'application/scim+json; charset=utf-8' };
    return this.caller.raw(method, scimPath + path, typeof body === 'object' ? JSON.stringify(body) : body, headers);
  }

  async send<T = ScimUser>(method: string, path: string, body?: object | string): Promise<T> {
    return bodyOf<T>(await this.raw(method, path, body));
  }

  create(attributes: object): Promise<ScimUser> {
    return this.send('POST', '/Users', { schemas: [userSchema], ...attributes });
  }

  patch({ id }: { id: string }, ...Operations: object[]): Promise<ScimUser> {
    return this.send('PATCH', `/Users/${id}`, { schemas: [patchSchema], Operations });
  }

  createGroup(displayName: string, ...members: Resource[]): Promise<ScimGroup> {
    return this.send('POST', '/Groups', { schemas: [groupSchema], displayName, members: references(...members) });
  }

  patchGroup({ id }: Resource, ...Operations: object[]): Promise<ScimGroup> {
    return this.send('PATCH', `/Groups/${id}`, { schemas: [patchSchema], Operations });
  }

  changeMembers(group: Resource, op: 'add' | 'remove' | 'replace', ...members: Resource[]): Promise<ScimGroup> {
    return this.patchGroup(group, { op, path: 'members', value: references(...members) });
  }

  setActive(user: { id: string }, active: boolean): Promise<ScimUser> {
    return this.patch(user, { op: 'replace', value: { active } });
  }

  list(query: string): Promise<Schemas['ScimUserPage']> {
    return this.send('GET', `/Users?${query}`);
  }

  // Returns the IDs.
  async find(filter: string, path = '/Users'): Promise<string[]> {
    const page = await this.send<{ Resources: Resource[] }>('GET', `${path}?filter=${encodeURIComponent(filter)}`);
    return pluck(page.Resources, 'id');
  }
}
