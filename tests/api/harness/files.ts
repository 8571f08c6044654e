// Uploads and sends files.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';

import { bodyOf, type Client } from './client.ts';

export const tusHeaders = { 'Tus-Resumable': '1.0.0' };

export function createUpload(client: Client, conversation: string, content: string): Promise<Response> {
  return client.raw('POST', '/v1/uploads', undefined, {
    ...tusHeaders,
    'Upload-Length': String(content.length),
    'Upload-Metadata': `conversation ${btoa(conversation)}`,
  });
}

export function appendToUpload(client: Client, location: string, content: string): Promise<Response> {
  return client.raw('PATCH', location, content, {
    ...tusHeaders,
    'Upload-Offset': '0',
    'Content-Type': 'application/offset+octet-stream',
  });
}

export async function headerOf(response: Response, name: string): Promise<string> {
  return response.headers.get(name) ?? assert.fail(`no ${name} header: ${response.status} ${await response.text()}`);
}

// Sends the ASCII text `content` as a file. Returns the message's seq and the file's path.
export async function sendFile(
  client: Client,
  conversation: string,
  content: string,
): Promise<{ seq: number; url: string }> {
  const location = await headerOf(await createUpload(client, conversation, content), 'Location');
  const hash = await headerOf(await appendToUpload(client, location, content), 'Chasqui-Blob');
  const attachments = [{ hash, size_bytes: content.length, name: 'notes.txt', type: 'text/plain' }];
  const { seq } = await client.call('send_message', { to: conversation, text: 'caption', attachments }, randomUUID());
  const url = (await client.call('get_message', { conversation, seq })).attachments[0]?.url;
  assert(url);
  return { seq, url };
}

export async function download(client: Client, url: string): Promise<string> {
  const response = await client.raw('GET', url);
  return response.ok ? response.text() : bodyOf(response);
}

export async function signLink(client: Client, url: string): Promise<string> {
  return (await bodyOf<{ url: string }>(await client.raw('POST', url))).url;
}
