// The geometry of cropping, rotating and blurring a photo.
import { clamp } from '../clamp.js';

export type Edge = 'left' | 'top' | 'right' | 'bottom';

// The photo is rotated first. Each edge is a fraction of the rotated photo, measured from its left or top.
export type Area = Record<Edge, number>;

export interface Crop extends Area {
  turns: number; // quarter turns anticlockwise, from 0 to 3
  blurs?: Area[] | undefined;
}

export const edges: Edge[] = ['left', 'top', 'right', 'bottom'];
export const uncropped: Crop = { turns: 0, left: 0, top: 0, right: 1, bottom: 1 };

const spanMin = 0.02;

export function isUncropped(crop: Crop): boolean {
  return (
    crop.turns === 0 && !crop.blurs?.length && edges.every((edge) => Math.abs(crop[edge] - uncropped[edge]) < 1e-9)
  );
}

// Adds a quarter turn. The same part of the photo stays selected.
export function rotated(crop: Crop): Crop {
  const turn = ({ left, top, right, bottom }: Area): Area => ({
    left: top,
    top: 1 - right,
    right: bottom,
    bottom: 1 - left,
  });
  return { turns: (crop.turns + 1) % 4, ...turn(crop), blurs: crop.blurs?.map(turn) };
}

// Adds a blurred area in the middle of the selection.
export function withBlur(crop: Crop): Crop {
  const [x, y] = [(crop.right - crop.left) / 3, (crop.bottom - crop.top) / 3];
  const blur = { left: crop.left + x, top: crop.top + y, right: crop.right - x, bottom: crop.bottom - y };
  return { ...crop, blurs: [...(crop.blurs ?? []), blur] };
}

// Replaces the blurred area with the index `blur`, or else the selection.
export function withArea(crop: Crop, blur: number | undefined, { left, top, right, bottom }: Area): Crop {
  const area = { left, top, right, bottom };
  return blur === undefined
    ? { ...crop, ...area }
    : { ...crop, blurs: crop.blurs?.map((one, i) => (i === blur ? area : one)) };
}

// Moves the `held` edges by (x, y) as far as possible. Holding all four moves the selection without resizing it.
export function moved(crop: Area, held: Edge[], x: number, y: number): Area {
  const result = { ...crop };
  const moveAxis = (start: Edge, end: Edge, wanted: number): void => {
    const slack = crop[end] - crop[start] - spanMin;
    const min = held.includes(start) ? -crop[start] : -slack;
    const max = held.includes(end) ? 1 - crop[end] : slack;
    for (const edge of [start, end]) if (held.includes(edge)) result[edge] += clamp(wanted, min, max);
  };
  moveAxis('left', 'right', x);
  moveAxis('top', 'bottom', y);
  return result;
}
