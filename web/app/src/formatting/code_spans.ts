// Finds the code in a message's text, in linear time.
//
// The rules are those of without_code() in core/client/mentions.cc, which decides that a username inside code mentions
// nobody. Change both together.
export interface CodeSpan {
  start: number; // `start` and `end` include the backticks
  end: number;
  isFenced: boolean; // has three backticks on each side instead of one
}

function spansBetween(text: string, marker: '`' | '```'): CodeSpan[] {
  const isFenced = marker === '```';
  const spans: CodeSpan[] = [];
  for (let start = text.indexOf(marker); start >= 0;) {
    const close = text.indexOf(marker, start + marker.length);
    if (close < 0) break;
    const code = text.slice(start + marker.length, close);
    // Some keyboards make it easy to type a backtick for an apostrophe.
    const isApostrophe = /[a-z\d]/i.test(text.charAt(start - 1));
    const isCode = /[^ \t\r\n]/.test(code) && (isFenced || !(isApostrophe || code.includes('\n')));
    if (isCode) spans.push({ start, end: close + marker.length, isFenced });
    start = isCode ? text.indexOf(marker, close + marker.length) : close;
  }
  return spans;
}

// Returns the spans in order and without overlaps.
export function findCode(text: string): CodeSpan[] {
  const fenced = spansBetween(text, '```');
  let rest = '';
  for (const { start, end } of fenced) rest += text.slice(rest.length, start) + ' '.repeat(end - start);
  const all = [...fenced, ...spansBetween(rest + text.slice(rest.length), '`')].sort((a, b) => a.start - b.start);
  const outermost: CodeSpan[] = [];
  for (const span of all) if (span.start >= (outermost.at(-1)?.end ?? 0)) outermost.push(span);
  return outermost;
}

export function codeOf(text: string, { start, end, isFenced }: CodeSpan): string {
  const markerLength = isFenced ? 3 : 1;
  return text.slice(start + markerLength, end - markerLength);
}
