// Protects buttons that have just appeared from a tap that was meant for something else.
import { useLayoutEffect, useState } from 'preact/hooks';

// Returns false for `delayMs` after the first render, and after each change of a value in `layout`.
export function useSettled(delayMs: number, layout: unknown[]): boolean {
  const [isSettled, setSettled] = useState(false);
  useLayoutEffect(() => {
    setSettled(false);
    const timer = setTimeout(() => setSettled(true), delayMs);
    return () => clearTimeout(timer);
  }, layout);
  return isSettled;
}
