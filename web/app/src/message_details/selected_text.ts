// The text that the user has selected in a message, which its menu offers to copy.

// A right click on a Mac, and a long press on Android, select the word under the pointer. The user did not ask for it.
let isPressWithoutSelection = false;
addEventListener('pointerdown', () => (isPressWithoutSelection = getSelection()?.isCollapsed ?? true), true);
for (const type of ['pointerup', 'pointercancel', 'keydown'])
  addEventListener(type, () => (isPressWithoutSelection = false), true);

// Returns '' unless the selection reaches into `element`. Call it before the menu opens, which can end the selection.
export function selectedTextIn(element: Element): string {
  const selection = getSelection();
  if (isPressWithoutSelection || !selection?.containsNode(element, true)) return '';
  return selection.toString().replace(/^\n+|\s+$/g, '');
}
