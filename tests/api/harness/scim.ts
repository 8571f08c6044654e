// A SCIM client. Like all other responses, these are validated against the OpenAPI document.
import { bodyOf, type Client, type Schemas } from './client.ts';

export const scimPath = '/v1/scim/v2';
export const userSchema = 'urn:ietf:params:scim:schemas:core:2.0:User';

export type ScimUser = Schemas['ScimUser'] & { id: string };

export const accountOf = (user: ScimUser) => {
  const { handle = '', suspended } = user['urn:chasqui:scim:2.0:User'] ?? {};
  return { handle, suspended };
};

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
    const schemas = ['urn:ietf:params:scim:api:messages:2.0:PatchOp'];
    return this.send('PATCH', `/Users/${id}`, { schemas, Operations });
  }

  setActive(user: { id: string }, active: boolean): Promise<ScimUser> {
    return this.patch(user, { op: 'replace', value: { active } });
  }

  list(query: string): Promise<Schemas['ScimUserPage']> {
    return this.send('GET', `/Users?${query}`);
  }

  // Returns the IDs.
  async find(filter: string): Promise<(string | undefined)[]> {
    return (await this.list(`filter=${encodeURIComponent(filter)}`)).Resources.map(({ id }) => id);
  }
}
