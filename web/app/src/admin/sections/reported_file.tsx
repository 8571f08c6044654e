// A file of a reported message. It is fetched only on request, because it may be disturbing and access is audited.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { kindOf } from '../../media/kinds.js';
import { Icon } from '../../views/icon.js';
import { fetchOnce, send } from '../api.js';
import { bytes, errorText } from '../format.js';
import type { Attachment } from '../types.js';

// The sender chooses a photo's rendition, which is what the chat has shown. It can differ from the photo.
export function ReportedFile({ reportId, file }: { reportId: string; file: Attachment }): JSX.Element {
  const name = `Small version of ${file.name || 'the photo'}`;
  return (
    <>
      <OneFile reportId={reportId} file={file} />
      {file.rendition_url && (
        <OneFile reportId={reportId} file={{ name, type: 'image/jpeg', url: file.rendition_url }} />
      )}
    </>
  );
}

function OneFile({ reportId, file }: { reportId: string; file: Partial<Attachment> }): JSX.Element {
  const [{ url, error, isBusy }, setState] = useState<{ url?: string; error?: string; isBusy?: boolean }>({});
  const [download] = useState(() => new AbortController());
  const link = useRef<HTMLAnchorElement>(null);
  const name = file.name || 'Unnamed file';
  const { type = '' } = file;
  // The sender chose the type, and a blob URL has the console's origin. It must never open as HTML or XML.
  const kind = /^\w+\/[\w-]+$/.test(type) ? kindOf({ type }) : 'file';

  useEffect(() => () => download.abort(), []);
  useEffect(() => {
    if (!url) return undefined;
    link.current?.focus();
    if (kind === 'file') link.current?.click();
    return () => URL.revokeObjectURL(url);
  }, [url]);

  const load = async (): Promise<void> => {
    setState({ isBusy: true });
    try {
      await send('POST', `/v1/admin/reports/${reportId}/file-access`);
      if (!file.url) throw new Error('the server has sent no address for this file: reload the page');
      const content = await (await fetchOnce(file.url, download.signal)).blob();
      const blob = new Blob([content], { type: kind === 'file' ? 'application/octet-stream' : type });
      setState({ url: URL.createObjectURL(blob) });
    } catch (thrown) {
      setState({ error: errorText(thrown) });
    }
  };
  const verb = kind === 'file' ? 'Download' : 'Show';
  return (
    <>
      <div class="reported-file">
        <Icon name="file" />
        <span>
          <bdi>{name}</bdi>
          {file.size_bytes !== undefined && <small>{bytes(file.size_bytes)}</small>}
        </span>
        {url ? (
          <a ref={link} class="button" href={url} download={name} aria-label={`Download ${name}`}>
            Download
          </a>
        ) : (
          <button class="button" aria-label={`${verb} ${name}`} disabled={isBusy} onClick={() => void load()}>
            {isBusy ? 'Loading…' : verb}
          </button>
        )}
      </div>
      {error && (
        <p class="trouble" role="alert">
          {error}
        </p>
      )}
      {url && kind === 'image' && <img src={url} alt={name} />}
      {url && kind === 'video' && <video src={url} aria-label={name} controls />}
      {url && kind === 'audio' && <audio src={url} aria-label={name} controls />}
    </>
  );
}
