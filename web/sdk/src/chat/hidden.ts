// Messages that were deleted "for me" are listed as ranges of message numbers: first, last, first, last, ...

// Returns the first number of the range that contains `seq`, or undefined if that message is not hidden.
export function hiddenFrom(ranges: number[], seq: number): number | undefined {
  return ranges.find((first, i) => i % 2 === 0 && first <= seq && seq <= (ranges[i + 1] ?? 0));
}

// Returns the ranges without the numbers above `last`.
export function hiddenUpTo(ranges: number[], last: number): number[] {
  return ranges.filter((_, i) => (ranges[i - (i % 2)] ?? 0) <= last).map((seq) => Math.min(seq, last));
}

// Returns the number up to which all messages are hidden, or 0.
export function clearedUpTo([first, last = 0]: number[]): number {
  return first === 1 ? last : 0;
}
