// The card of a link preview. All of it comes from the message, so displaying it makes no request.
import type { LinkPreview, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import { watch } from '../chat_view/watch_message.js';
import { previewFor } from './rules.js';

function Thumbnail({ image }: { image: Uint8Array }): JSX.Element | null {
  // With an image type, the browser recognizes PNG and WebP as well, but never SVG or HTML.
  const url = useMemo(
    () => URL.createObjectURL(new Blob([image as Uint8Array<ArrayBuffer>], { type: 'image/jpeg' })),
    [image],
  );
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  const [brokenUrl, setBrokenUrl] = useState('');
  return url === brokenUrl ? null : <img src={url} alt="" decoding="async" onError={() => setBrokenUrl(url)} />;
}

// `preview` must have passed previewFor().
export function LinkCard({ preview: { url, title, description, image } }: { preview: LinkPreview }): JSX.Element {
  return (
    <a class="link-card" href={url} target="_blank" rel="noopener noreferrer nofollow">
      {image && <Thumbnail image={image} />}
      <span>
        <strong dir="auto">{title}</strong>
        {description && <span dir="auto">{description}</span>}
        {/* URL.host omits a user name, and spells look-alike letters in Punycode. */}
        <bdi dir="ltr">{new URL(url).host}</bdi>
      </span>
    </a>
  );
}

export function MessagePreview({ message }: { message: Message }): JSX.Element | null {
  watch(message);
  const { text, linkPreview } = message;
  const isValid = useMemo(() => previewFor(text, linkPreview) !== undefined, [text, linkPreview?.url]);
  return isValid && linkPreview ? <LinkCard preview={linkPreview} /> : null;
}
