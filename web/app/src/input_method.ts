// Hides the keys that an input method (Japanese, Chinese, Korean) consumes from every key handler of the page.
const inputMethodKeyCode = 229;

export function ignoreInputMethodKeys(): void {
  const filter = (event: KeyboardEvent): void => {
    // Safari reports the confirming Enter after compositionend, so only its key code identifies it.
    if (event.isComposing || event.keyCode === inputMethodKeyCode) event.stopPropagation();
  };
  addEventListener('keydown', filter, { capture: true });
}
