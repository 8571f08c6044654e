// Hooks that the views of attachments share.
import type { RefObject } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import type { Attachment } from './kinds.js';

// Returns the URL of the thumbnail that is embedded in the message, if there is one.
export function useThumbnail({ message, index, file: { preview } }: Attachment): string | undefined {
  const url = useMemo(
    () => (preview.length > 0 ? URL.createObjectURL(new Blob([preview as Uint8Array<ArrayBuffer>])) : undefined),
    [message, index],
  );
  useEffect(
    () => () => {
      if (url) URL.revokeObjectURL(url);
    },
    [url],
  );
  return url;
}

// Returns true from the moment the element first scrolls into view.
export function useWasVisible(element: RefObject<Element | null>): boolean {
  const [wasVisible, setWasVisible] = useState(false);
  useEffect(() => {
    if (wasVisible || !element.current) return undefined;
    const observer = new IntersectionObserver((entries) => {
      if (entries.some(({ isIntersecting }) => isIntersecting)) setWasVisible(true);
    });
    observer.observe(element.current);
    return observer.disconnect.bind(observer);
  }, [wasVisible]);
  return wasVisible;
}
