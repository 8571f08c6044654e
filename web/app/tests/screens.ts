// Shows screens in all three languages, checks each with axe, and saves screenshots if web/app/check has a folder.
//
// By default, three variants cover the languages, both themes and both widths. CHASQUI_SCREENS=all runs all twelve.
import assert from 'node:assert/strict';

import { switchLanguage } from './languages.js';
import { laptop, phone, type Visitor } from './people.js';

const devices = { laptop, phone };

interface Variant {
  language: 'en' | 'es' | 'ar';
  device: keyof typeof devices;
  colorScheme: 'light' | 'dark';
}

export interface Screens extends Variant {
  // Checks the current screen. The CSS selector `part` limits axe to the new part, which is much faster.
  check: (name: string, part?: string) => Promise<void>;
}

const usual: Variant[] = [
  { language: 'en', device: 'laptop', colorScheme: 'light' },
  { language: 'es', device: 'phone', colorScheme: 'light' },
  { language: 'ar', device: 'phone', colorScheme: 'dark' },
];
const all = usual.flatMap(({ language }) =>
  (['laptop', 'phone'] as const).flatMap((device) =>
    (['light', 'dark'] as const).map((colorScheme) => ({ language, device, colorScheme })),
  ),
);

// For each variant, reloads the page, which reopens the open chat, and calls `visit`. The page stays in the last
// variant, so call this from the last test of a file.
export async function checkScreens(visitor: Visitor, visit: (screens: Screens) => Promise<void>): Promise<void> {
  const { page } = visitor;
  const session = await page.context().newCDPSession(page);
  for (const variant of process.env['CHASQUI_SCREENS'] === 'all' ? all : usual) {
    const { language, device, colorScheme } = variant;
    const { viewport, hasTouch = false } = devices[device];
    assert(viewport);
    await session.send('Emulation.setTouchEmulationEnabled', { enabled: hasTouch });
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await switchLanguage(page, language);
    await page.locator(`html[lang=${language}] :is(.chats, .welcome)`).waitFor();
    const check = async (name: string, part?: string): Promise<void> => {
      const fullName = [name, language, device, colorScheme].join('_');
      if (part) await page.locator(part).first().waitFor();
      await visitor.picture(fullName);
      assert.deepEqual(await page.evaluate(findOverflows), [], `${fullName} is too wide`);
      await visitor.isAccessible(fullName, part);
    };
    await visit({ ...variant, check });
  }
}

// Runs in the page. Long translations must not push content out of its container.
function findOverflows(): string[] {
  return [...document.querySelectorAll('body, dialog, .bar, .messages, .composer')]
    .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth + 1)
    .map(({ tagName, className }) => `${tagName} ${className}`);
}
