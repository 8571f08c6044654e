// Receives the POST request of the manifest's share_target, in the service worker. It only stores the items.
//
// Any site can submit such a form, and one that hides its referrer is indistinguishable from the system's share sheet.
// That is harmless, because the user must still choose a chat and press Send.
import { draftFilesMax } from '../composer/limits.js';
import { shareBytesMax, shareTextLengthMax, storeShare, type Share } from './store.js';

export const sharePath = '/share';

// Android has no field for a link, so apps repeat it in the text. With files, the title is usually just a file name.
function textOf(form: FormData, hasFiles: boolean): string {
  const [title = '', text = '', url = ''] = ['title', 'text', 'url'].map((name) =>
    form
      .getAll(name)
      .filter((value) => typeof value === 'string')
      .join('\n')
      .replaceAll('\r\n', '\n')
      .trim(),
  );
  const parts = [hasFiles || text.includes(title) ? '' : title, text, text.includes(url) ? '' : url];
  return [...new Set(parts)].filter(Boolean).join('\n');
}

function refuse(problem: Share['problem']): Promise<void> {
  return storeShare({ text: '', files: [], problem });
}

async function store(request: Request): Promise<void> {
  const form = await request.formData().catch(() => new FormData());
  // A form without files has one entry with neither a name nor content.
  const files = form
    .getAll('files')
    .filter((value): value is File => value instanceof File && (value.name !== '' || value.size > 0));
  const text = textOf(form, files.length > 0);
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  // Some versions of Chrome for Android deliver a form without the shared files.
  if (files.length === 0 && text === '') return refuse('empty');
  if (files.length > draftFilesMax) return refuse('tooMany');
  if (bytes > shareBytesMax || text.length > shareTextLengthMax) return refuse('tooLarge');
  await storeShare({ text, files }).catch(() => refuse('notStored'));
}

export async function receiveShare(request: Request): Promise<Response> {
  const isForeign = /^https?:/.test(request.referrer) && new URL(request.referrer).origin !== location.origin;
  if (request.destination === 'document' && !isForeign)
    await store(request).catch((error: unknown) => console.warn('cannot store the shared items', error));
  return Response.redirect('/', 303); // Reloading the page must not repeat the request.
}
