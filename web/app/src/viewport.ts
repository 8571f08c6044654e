// Fits the page to the part of the screen that the on-screen keyboard leaves free. Safari on iOS does not resize the
// layout for the keyboard. It pans the page instead, which moves the header out of sight. style/base.css has the rules.
export function followVisualViewport(): void {
  const { visualViewport: visual } = window;
  if (!visual) return;
  const root = document.documentElement;
  const fit = (): void => {
    const coveredPx = root.clientHeight - visual.height;
    const hasKeyboard = coveredPx > 1 && visual.scale < 1.01; // A user who has zoomed in pans the whole layout.
    const lengths = { top: visual.offsetTop, height: visual.height, bottom: coveredPx - visual.offsetTop };
    root.classList.toggle('has-keyboard', hasKeyboard);
    for (const [name, px] of Object.entries(lengths))
      root.style.setProperty(`--screen-${name}`, hasKeyboard ? `${String(px)}px` : null);
  };
  visual.addEventListener('resize', fit);
  visual.addEventListener('scroll', fit);
}
