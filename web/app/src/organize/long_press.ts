// Opens a context menu by right click, the menu key or a long press. Safari on iOS sends no `contextmenu` event.
import type { DOMAttributes } from 'preact';

const pressMs = 500;
const movePixelsMax = 10;

let press: { x: number; y: number; timer: ReturnType<typeof setTimeout>; isLong?: boolean } | undefined;

const cancel = (): void => clearTimeout(press?.timer);

// For a mouse, the browser keeps its own menu on descendants that match `exempt`.
export function contextMenuHandlers<Target extends HTMLElement>(
  open: (element: HTMLElement) => void,
  exempt?: string,
): DOMAttributes<Target> {
  return {
    onContextMenu(event) {
      if (exempt && !press && (event.target as Element).closest(exempt)) return;
      event.preventDefault();
      cancel();
      open(event.currentTarget);
    },
    onPointerDown({ pointerType, isPrimary, clientX: x, clientY: y, currentTarget }) {
      cancel();
      press = undefined;
      if (pointerType === 'mouse' || !isPrimary) return;
      const timer = setTimeout(() => {
        press = { x, y, timer, isLong: true };
        if (currentTarget.isConnected) open(currentTarget);
      }, pressMs);
      press = { x, y, timer };
    },
    onPointerMove({ clientX, clientY }) {
      if (press && Math.hypot(clientX - press.x, clientY - press.y) > movePixelsMax) cancel();
    },
    onPointerUp: cancel,
    onPointerCancel: cancel,
    onTouchEnd(event) {
      // Lifting the finger must not click the menu that has appeared under it.
      if (press?.isLong && event.cancelable) event.preventDefault();
    },
  };
}
