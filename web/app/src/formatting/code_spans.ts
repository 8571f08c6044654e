// Finds the code in a message's text, in linear time.
//
// The rules are those of without_code() in core/client/mentions.cc, which decides that a username inside code mentions
// nobody. Change both together.
export interface CodeSpan {
  start: number; // `start` and `end` include the backticks
  end: number;
  backticks: number; // on each side: 3 for a fence, or else 1 or 2
}

function spansBetween(text: string, marker: string): CodeSpan[] {
  const isFenced = marker === '```';
  const spans: CodeSpan[] = [];
  for (let start = text.indexOf(marker); start >= 0;) {
    const close = text.indexOf(marker, start + marker.length);
    if (close < 0) break;
    const code = text.slice(start + marker.length, close);
    // Some keyboards make it easy to type a backtick for an apostrophe.
    const isApostrophe = /[a-z\d]/i.test(text.charAt(start - 1));
    const isCode = /[^ \t\r\n]/.test(code) && (isFenced || !(isApostrophe || code.includes('\n')));
    if (isCode) spans.push({ start, end: close + marker.length, backticks: marker.length });
    start = isCode ? text.indexOf(marker, close + marker.length) : close;
  }
  return spans;
}

// Returns the spans in order and without overlaps.
export function findCode(text: string): CodeSpan[] {
  let all: CodeSpan[] = [];
  let rest = text;
  for (const marker of ['```', '``', '`']) {
    const spans = spansBetween(rest, marker);
    let blanked = '';
    for (const { start, end } of spans) blanked += rest.slice(blanked.length, start) + ' '.repeat(end - start);
    rest = blanked + rest.slice(blanked.length);
    all = all.concat(spans);
  }
  all.sort((a, b) => a.start - b.start);
  const outermost: CodeSpan[] = [];
  for (const span of all) if (span.start >= (outermost.at(-1)?.end ?? 0)) outermost.push(span);
  return outermost;
}

export function codeOf(text: string, { start, end, backticks }: CodeSpan): string {
  return text.slice(start + backticks, end - backticks);
}
