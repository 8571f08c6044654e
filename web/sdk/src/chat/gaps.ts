// The ranges of a conversation that a device has skipped, in ascending order
// (docs/decisions/0071-recent-events-first.md).
export interface Gap {
  first: number;
  last: number;
  nextMs: number; // the time of the event after `last`, or a later time
}

export function withoutRange(gaps: Gap[], first: number, last: number, firstMs: number): Gap[] {
  return gaps.flatMap((gap) => [
    ...(gap.first < first ? [gap.last < first ? gap : { ...gap, last: first - 1, nextMs: firstMs }] : []),
    ...(gap.last > last ? [{ ...gap, first: Math.max(gap.first, last + 1) }] : []),
  ]);
}

export function withGap(gaps: Gap[], gap: Gap): Gap[] {
  return [...withoutRange(gaps, gap.first, gap.last, gap.nextMs), gap].sort((a, b) => a.first - b.first);
}

// Returns the number above which the device has all events, and all changes to its messages.
export function completeAbove(gaps: Gap[] = []): number {
  return gaps.at(-1)?.last ?? 0;
}
