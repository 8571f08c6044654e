// Parses the formatting within one line: *bold*, _italic_, ~strikethrough~, `code` and [links](https://example.org).
// It takes linear time.
//
// A marker counts only at the edge of a word, so snake_case and 2*3*4 stay as typed. An element never contains its own
// kind, which limits the depth of the result to five.
export type Inline =
  | string
  | { tag: 'code'; text: string }
  | { tag: Style; children: Inline[] }
  | { tag: 'a'; href: string; children: Inline[] }; // `href` is a valid http or https URL without credentials
type Style = 'strong' | 'em' | 's';

// Returns the code that starts at this offset of the line, and its length with the backticks.
export type CodeAt = (offset: number) => { text: string; length: number } | undefined;

// The number of elements that a message may still create. Markers stay as typed once it is used up.
export interface Budget {
  elements: number;
}

const styles: Record<string, Style[]> = {
  '*': ['strong'],
  '**': ['strong'],
  '***': ['em', 'strong'],
  _: ['em'],
  '~': ['s'],
  '~~': ['s'],
};
const labelLengthMax = 200; // A longer label could push the link's host out of sight.
const openBracketsMax = 4; // An earlier "[" stays as typed.

// Web addresses and @handles are matched so that the markers inside them are skipped. An address does not include its
// trailing punctuation, which can therefore close a style.
const address = /(?::\/\/|\.[a-z]{2,24}(?=[/?#]))(?:(?:(?!\]\()[^\s`。，、！？；：،؛؟«»“”])*[\p{L}\p{N}/])?/u;
// The rest of the word contains a link's address. It stops at the next target, so that no text is read for two of them.
const target = /\]\((?<rest>https?:\/\/(?:(?!\]\(http)[^\s`])+)/u;
const tokens = new RegExp(`${address.source}|(?<![\\w.])@[\\w.]+|${target.source}|(?<marker>\\*+|_+|~+|[\`[])`, 'giu');
// Other ASCII punctuation before a marker suggests a path, a formula or an emoticon: src/*, (a+b)*c, ^_^.
const boundaryBefore = /(?:^|[\s([{"',:;!?]|\ufe0f|\u20e3|[^\p{ASCII}\p{L}\p{N}\p{M}])$/u;
const wordAfter = /^[\p{L}\p{N}\p{M}]/u;
const contentAfter = /^[^\s\p{M}]/u; // a combining mark turns an asterisk into a keycap emoji

interface Opener {
  marker: string;
  index: number; // the marker's place among the nodes
  end: number; // the offset after the marker
}

// A user name in a URL can imitate a host.
function isPlainUrl(href: string): boolean {
  try {
    const { username, password } = new URL(href);
    return !username && !password;
  } catch {
    return false;
  }
}

// Returns the text before the first ")" that has no "(", if there is one.
function untilClosed(text: string): string | undefined {
  for (let at = 0, depth = 0; at < text.length; at++) {
    depth += Number(text[at] === '(') - Number(text[at] === ')');
    if (depth < 0) return text.slice(0, at);
  }
  return undefined;
}

// Replaces each element with this tag by its children.
function without(tag: Style, nodes: Inline[]): Inline[] {
  return joinText(
    nodes.flatMap((node) => {
      if (typeof node === 'string' || node.tag === 'code') return node;
      return node.tag === tag ? node.children : { ...node, children: without(tag, node.children) };
    }),
  );
}

class LineParser {
  readonly #nodes: Inline[] = [];
  #open: Opener[] = [];
  #consumed = 0;
  #lastUnderscore: number | undefined;
  #contentEnd = 0; // the end of the latest text that is not a marker

  constructor(
    private readonly line: string,
    private readonly codeAt: CodeAt,
    private readonly budget: Budget,
  ) {}

  parse(): Inline[] {
    const { line } = this;
    for (let position = 0; this.budget.elements > 0;) {
      tokens.lastIndex = position;
      const match = tokens.exec(line);
      if (!match) break;
      if (match[0].startsWith('@')) tokens.lastIndex = this.#handleEnd(match.index, tokens.lastIndex);
      const { marker = '', rest } = match.groups ?? {};
      const href = rest && untilClosed(rest);
      if (rest) tokens.lastIndex = match.index + (href ? `](${href})` : ']').length;
      const tags = styles[marker];
      const isContent = !/^[*_~]/.test(marker);
      if (match.index > position || isContent) this.#contentEnd = match.index + Number(isContent);
      if (tags) this.#style(marker, tags, match.index);
      else if (marker === '`') this.#code(match.index);
      else if (marker === '[') this.#begin(marker, match.index);
      else if (href) this.#link(href, match.index, tokens.lastIndex);
      position = Math.max(tokens.lastIndex, this.#consumed);
    }
    return joinText([...this.#nodes, line.slice(this.#consumed)]);
  }

  // A handle gives up its final underscore if no later one can close the italics, as in _thanks @ana_.
  #handleEnd(start: number, end: number): number {
    const at = (this.#lastUnderscore ??= this.line.lastIndexOf('_'));
    const closes = at > start && at < end && /^\.*$/.test(this.line.slice(at + 1, end));
    return closes && this.#open.some(({ marker }) => marker === '_') ? at : end;
  }
  #style(marker: string, tags: Style[], at: number): void {
    const opener = this.#open.find((one) => one.marker === marker);
    const end = at + marker.length;
    const startsPath = this.line[end] === '/'; // ~/notes, **/*.ts
    if (marker === '~' && startsPath) return;
    if (opener && this.#contentEnd > opener.end && /\S/.test(this.line.charAt(at - 1)) && this.#endsWord(end)) {
      let nodes = this.#finish(opener, at, end);
      for (const tag of tags) nodes = [{ tag, children: without(tag, nodes) }];
      this.#nodes.push(...nodes);
      this.budget.elements -= tags.length;
    } else if (this.#startsWord(at) && contentAfter.test(this.line.slice(end, end + 2))) {
      if (marker !== '**' || !startsPath) this.#begin(marker, at);
    }
  }
  #link(href: string, at: number, end: number): void {
    const opener = this.#labelOpener(at);
    if (!opener || at - opener.end > labelLengthMax) return;
    if (!this.line.slice(opener.end, at).trim() || !isPlainUrl(href)) return;
    const children = this.#finish(opener, at, end);
    this.#open = this.#open.filter(({ marker }) => marker !== '['); // Links do not nest.
    this.#nodes.push({ tag: 'a', href, children });
    this.budget.elements -= 3; // the link, its label and its host
  }
  // Returns the "[" that pairs with the "]" at `closer`, or else the latest one.
  #labelOpener(closer: number): Opener | undefined {
    const brackets = this.#open.filter(({ marker }) => marker === '[');
    let at = closer;
    for (let depth = 1; depth > 0 && closer - at <= labelLengthMax;) {
      at--;
      depth += Number(this.line[at] === ']') - Number(this.line[at] === '[');
    }
    return brackets.find(({ end }) => end === at + 1) ?? brackets.at(-1);
  }
  #code(at: number): void {
    const code = this.codeAt(at);
    if (!code) return;
    this.#consume(at, at + code.length);
    this.#contentEnd = at + code.length;
    this.#nodes.push({ tag: 'code', text: code.text });
    this.budget.elements--;
  }

  // An earlier opener of the same style stays as typed.
  #begin(marker: string, at: number): void {
    this.#consume(at, at + marker.length);
    const dropped = this.#open.filter((one) => one.marker === marker).at(marker === '[' ? -openBracketsMax : -1);
    this.#open = this.#open.filter((one) => one !== dropped);
    this.#open.push({ marker, index: this.#nodes.length, end: at + marker.length });
    this.#nodes.push(marker);
  }
  // Removes and returns the nodes between `opener` and the closing marker from `start` to `end`.
  #finish(opener: Opener, start: number, end: number): Inline[] {
    this.#consume(start, end);
    this.#open.length = this.#open.indexOf(opener);
    return joinText(this.#nodes.splice(opener.index).slice(1));
  }
  // Adds the text before `start`, and continues at `end`.
  #consume(start: number, end: number): void {
    this.#nodes.push(this.line.slice(this.#consumed, start));
    this.#consumed = end;
  }
  #startsWord(at: number): boolean {
    const followsMarker =
      at === this.#consumed || (at > 1 && at === this.#consumed + 1 && /[/-]/.test(this.line.charAt(at - 1)));
    return followsMarker || boundaryBefore.test(this.line.slice(Math.max(0, at - 2), at));
  }
  #endsWord(at: number): boolean {
    return !wordAfter.test(this.line.slice(at, at + 2));
  }
}

// Merges adjacent strings and drops empty ones.
export function joinText(nodes: Inline[]): Inline[] {
  const joined: Inline[] = [];
  for (const node of nodes) {
    const last = joined.at(-1);
    if (typeof node === 'string' && typeof last === 'string') joined[joined.length - 1] = last + node;
    else if (node !== '') joined.push(node);
  }
  return joined;
}

export function parseLine(line: string, codeAt: CodeAt, budget: Budget): Inline[] {
  return /[*_~`[]/.test(line) ? new LineParser(line, codeAt, budget).parse() : [line];
}
