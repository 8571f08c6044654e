// Limits a number to a range. If the range is empty, `max` wins.
export const clamp = (value: number, min: number, max: number): number => Math.min(max, Math.max(min, value));
