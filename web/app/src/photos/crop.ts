// The geometry of cropping and rotating a photo.
import { clamp } from '../clamp.js';

export type Edge = 'left' | 'top' | 'right' | 'bottom';

// The photo is rotated first. Each edge is a fraction of the rotated photo, measured from its left or top.
export interface Crop extends Record<Edge, number> {
  turns: number; // quarter turns anticlockwise, from 0 to 3
}

export const edges: Edge[] = ['left', 'top', 'right', 'bottom'];
export const uncropped: Crop = { turns: 0, left: 0, top: 0, right: 1, bottom: 1 };

const spanMin = 0.02;

export function isUncropped(crop: Crop): boolean {
  return crop.turns === 0 && edges.every((edge) => Math.abs(crop[edge] - uncropped[edge]) < 1e-9);
}

// Adds a quarter turn. The same part of the photo stays selected.
export function rotated({ turns, left, top, right, bottom }: Crop): Crop {
  return { turns: (turns + 1) % 4, left: top, top: 1 - right, right: bottom, bottom: 1 - left };
}

// Moves the `held` edges by (x, y) as far as possible. Holding all four moves the selection without resizing it.
export function moved(crop: Crop, held: Edge[], x: number, y: number): Crop {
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
