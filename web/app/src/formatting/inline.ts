// Parses the formatting within one line: *bold*, _italic_, ~strikethrough~ and `code`. It takes linear time.
//
// A marker counts only at the edge of a word, so snake_case and 2*3*4 stay as typed. A style never contains itself,
// which limits the depth of the result to four.
export type Inline = string | { tag: 'code'; text: string } | { tag: Style; children: Inline[] };
type Style = 'strong' | 'em' | 's';

// The number of elements that a message may still create. Markers stay as typed once it is used up.
export interface Budget {
  elements: number;
}

const styles: Record<string, Style> = { '*': 'strong', _: 'em', '~': 's' };

// Web addresses and @handles are matched so that the markers inside them are skipped. An address does not include its
// trailing punctuation, which can therefore close a style.
const address = /(?::\/\/|\.[a-z]{2,24}(?=[/?#]))(?:[^\s。，、！？；：،؛؟«»“”]*[\p{L}\p{N}/])?/u;
const tokens = new RegExp(`${address.source}|(?<![\\w.])@[\\w.]+|(?<marker>\\*+|_+|~+|\`+)`, 'giu');
// Other ASCII punctuation before a marker suggests a path, a formula or an emoticon: src/*, (a+b)*c, ^_^.
const boundaryBefore = /(?:^|[\s([{"',:;!?]|\ufe0f|\u20e3|[^\p{ASCII}\p{L}\p{N}\p{M}])$/u;
const wordAfter = /^[\p{L}\p{N}\p{M}]/u;
const contentAfter = /^[^\s\p{M}]/u; // a combining mark turns an asterisk into a keycap emoji

class LineParser {
  readonly #nodes: Inline[] = [];
  readonly #open: { marker: string; index: number; end: number }[] = []; // `index` is the marker's place in #nodes
  #consumed = 0;
  #lastUnderscore: number | undefined;
  #contentEnd = 0; // the end of the latest text that is not a marker

  constructor(
    private readonly line: string,
    private readonly budget: Budget,
  ) {}

  parse(): Inline[] {
    const { line } = this;
    for (let position = 0; this.budget.elements > 0;) {
      tokens.lastIndex = position;
      const match = tokens.exec(line);
      if (!match) break;
      if (match[0].startsWith('@')) tokens.lastIndex = this.#handleEnd(match.index, tokens.lastIndex);
      const marker = match.groups?.['marker'] ?? '';
      const style = styles[marker];
      if (match.index > position || !marker) this.#contentEnd = match.index + (marker ? 0 : 1);
      if (style) this.#style(marker, style, match.index);
      else if (marker === '`' || marker === '```') this.#code(marker, match.index);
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
  #style(marker: string, tag: Style, at: number): void {
    const depth = this.#open.findIndex((one) => one.marker === marker);
    const opener = this.#open[depth];
    if (marker === '~' && this.line[at + 1] === '/') return; // a home directory
    if (opener && this.#contentEnd > opener.end && /\S/.test(this.line.charAt(at - 1)) && this.#endsWord(at + 1)) {
      this.#consume(at, at + 1);
      this.#open.length = depth;
      const children = joinText(this.#nodes.splice(opener.index).slice(1));
      this.#nodes.push({ tag, children });
      this.budget.elements--;
    } else if (this.#startsWord(at) && contentAfter.test(this.line.slice(at + 1, at + 3))) {
      this.#consume(at, at + 1);
      if (opener) this.#open.splice(depth, 1);
      this.#open.push({ marker, index: this.#nodes.length, end: at + 1 });
      this.#nodes.push(marker);
    }
  }
  #code(marker: string, at: number): void {
    const close = this.line.indexOf(marker, at + marker.length);
    if (close < 0) return;
    const text = this.line.slice(at + marker.length, close);
    const end = close + marker.length;
    // Some keyboards make it easy to type a backtick for an apostrophe.
    const isApostrophe = marker === '`' && /[\p{Script=Latin}\d]/u.test(this.line.charAt(at - 1));
    if (isApostrophe || !text.trim()) return;
    this.#consume(at, end);
    this.#contentEnd = end;
    this.#nodes.push({ tag: 'code', text });
    this.budget.elements--;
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

export function parseLine(line: string, budget: Budget): Inline[] {
  return /[*_~`]/.test(line) ? new LineParser(line, budget).parse() : [line];
}
