// Hooks that the views of attachments share.
import type { RefObject } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';

import { smallBytesMax, unaskedBytesMax } from './data_saver.js';
import { kindOf, type Attachment } from './kinds.js';
import { useSource, type Source } from './source.js';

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

const scrollers = '.messages, .gallery-panel';
const dwellMs = 150;

// Returns true from the moment the element is first visible, or within half a screen of that. With `dwells`, an element
// that the user only scrolls past does not count.
export function useWasNear(element: RefObject<Element | null>, dwells = true): boolean {
  const [wasNear, setWasNear] = useState(false);
  useEffect(() => {
    if (wasNear || !element.current) return undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const observer = new IntersectionObserver(
      (entries) => {
        clearTimeout(timer);
        if (entries.at(-1)?.isIntersecting) timer = setTimeout(() => setWasNear(true), dwells ? dwellMs : 0);
      },
      { root: element.current.closest(scrollers), rootMargin: '50% 0%' },
    );
    observer.observe(element.current);
    return () => {
      clearTimeout(timer);
      observer.disconnect();
    };
  }, [wasNear]);
  return wasNear;
}

// Loads the small version of a photo once its element is near the screen.
export function useSmallPhoto(attachment: Attachment, element: RefObject<Element | null>, bytesMax = Infinity): Source {
  const { file, message } = attachment;
  const isCheap = message.number === undefined || (file.rendition ?? file).sizeBytes <= smallBytesMax;
  const isWanted = useWasNear(element, !isCheap) && kindOf(file) === 'image';
  return useSource(attachment, isWanted, { isSmall: true, downloadBytesMax: Math.min(bytesMax, unaskedBytesMax()) });
}
