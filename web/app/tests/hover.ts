// Finds information that only a hovering mouse reveals. Visitor.isAccessible() checks every screen with it.

// Runs in the page, and describes each fault. A tooltip may only repeat visible text or name an icon, and whatever
// a style shows on hover must also appear with the keyboard's focus.
export function findHoverOnly(): string[] {
  const visibleText = (node: Node): string => {
    if (node instanceof Element && node.matches('.unseen, [aria-hidden=true], [role=img]')) return '';
    return node instanceof Text ? node.data : [...node.childNodes].map(visibleText).join('');
  };
  const tooltips = [...document.querySelectorAll<HTMLElement>('body [title]:not(iframe)')].filter((element) => {
    const text = visibleText(element).trim();
    const name = element.getAttribute('aria-label') ?? element.querySelector('.unseen')?.textContent;
    return !text.includes(element.title) && !(text === '' && name === element.title);
  });
  const styleRules = (rule: CSSRule): CSSStyleRule[] => [
    ...(rule instanceof CSSStyleRule ? [rule] : []),
    ...(rule instanceof CSSGroupingRule ? [...rule.cssRules].flatMap(styleRules) : []),
  ];
  const reveals = ({ style }: CSSStyleRule): boolean =>
    ['display', 'visibility', 'opacity', 'content'].some((property) => style.getPropertyValue(property) !== '');
  const rules = [...document.styleSheets]
    .flatMap(({ cssRules }) => [...cssRules].flatMap(styleRules))
    .filter((rule) => rule.selectorText.includes(':hover') && !rule.selectorText.includes(':focus') && reveals(rule));
  return [...tooltips.map(({ outerHTML }) => outerHTML.slice(0, 200)), ...rules.map(({ cssText }) => cssText)];
}
