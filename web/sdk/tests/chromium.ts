// How the tests start Chromium.
const featuresOff = [
  // Parts of its own window that are pages: a second of CPU for each window, also without a screen.
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxFullPopup',
  'PreloadTopChromeWebUI',
  'InitialWebUI',
  'WebUIReloadButton',
  'SpareRendererForSitePerProcess',
  // This list replaces playwright's: what asks the network, and what it cannot drive.
  'DialMediaRouteProvider',
  'MediaRouter',
  'OptimizationHints',
  'Translate',
  'HttpsUpgrades',
  'PaintHolding',
  'RenderDocument',
  'DestroyProfileOnBrowserClose',
];

export const chromiumFlags = [`--disable-features=${featuresOff.join()}`];
