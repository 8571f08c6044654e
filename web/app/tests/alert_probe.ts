// Records the banners and sounds of a page. A banner hides by itself, so tests read this record.
import type { BrowserContext, Page } from 'playwright-core';

export interface Alerts {
  banners: string[]; // "TITLE BODY", oldest first; a change of the text counts as another banner
  sounds: number;
}

// Runs in the page.
function record(): void {
  const alerts: Alerts = { banners: [], sounds: 0 };
  Object.assign(window, { alerts });
  const { value: start } = Object.getOwnPropertyDescriptor(AudioScheduledSourceNode.prototype, 'start') as {
    value: (when?: number) => void;
  };
  OscillatorNode.prototype.start = function (when) {
    alerts.sounds++;
    start.call(this, when);
  };
  let shown: string | undefined;
  new MutationObserver(() => {
    const text = document.querySelector('.alert-text')?.textContent;
    if (text && text !== shown) alerts.banners.push(text);
    shown = text;
  }).observe(document, { subtree: true, childList: true, characterData: true });
}

// Applies to the pages that the context loads afterwards.
export async function recordAlerts(context: BrowserContext): Promise<void> {
  await context.addInitScript(record);
}

// Returns what was recorded since the last call or page load.
export function takeAlerts(page: Page): Promise<Alerts> {
  return page.evaluate(() => {
    const { alerts } = window as unknown as { alerts: Alerts };
    const taken = structuredClone(alerts);
    Object.assign(alerts, { banners: [], sounds: 0 });
    return taken;
  });
}
