// A photo with a selection, which is its crop or a blurred area.
// A pointer drags its edges, its corners or all of it, and each edge is a slider for keys.
import type { JSX, TargetedPointerEvent } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { fitWithin } from '../media/canvas.js';
import { edges, moved, uncropped, withArea, type Area, type Crop, type Edge } from './crop.js';
import { drawCrop, rotatedSize, type Photo } from './render.js';
import { photoTexts } from './texts.js';

const previewSideMax = 2_048;
const corners: Edge[][] = [
  ['top', 'left'],
  ['top', 'right'],
  ['bottom', 'left'],
  ['bottom', 'right'],
];
const keySteps: Record<string, number> = {
  ArrowLeft: -0.01,
  ArrowUp: -0.01,
  ArrowRight: 0.01,
  ArrowDown: 0.01,
  Home: -1,
  End: 1,
};

interface Props {
  photo: Photo;
  crop: Crop;
  blur: number | undefined; // the index of the selected blurred area
  onChange: (crop: Crop) => void;
}

export function CropArea({ photo, crop, blur, onChange }: Props): JSX.Element {
  const { turns, blurs } = crop;
  const area = blurs?.[blur ?? -1] ?? crop;
  const { left, top, right, bottom } = area;
  const change = (to: Area): void => onChange(withArea(crop, blur, to));
  const size = rotatedSize(photo, turns);
  const canvas = useRef<HTMLCanvasElement>(null);
  useLayoutEffect(() => {
    const context = canvas.current?.getContext('2d', { colorSpace: photo.colorSpace });
    if (!context) return;
    Object.assign(context.canvas, fitWithin(size, previewSideMax)); // This also resets the transform.
    drawCrop(context, photo, { ...uncropped, turns, blurs });
  }, [photo, turns, blurs]);

  const drag = useRef<{ start: PointerEvent; from: Area; held: Edge[] } | undefined>(undefined);
  const grab = (held: Edge[]) => (start: TargetedPointerEvent<HTMLElement>) => {
    if (start.button !== 0 || !start.isPrimary || start.target !== start.currentTarget) return;
    start.currentTarget.setPointerCapture(start.pointerId);
    drag.current = { start, from: area, held };
  };
  const release = (): void => (drag.current = undefined);
  const follow = ({ pointerId, clientX, clientY, currentTarget }: TargetedPointerEvent<HTMLElement>): void => {
    if (drag.current?.start.pointerId !== pointerId) return;
    const { start, from, held } = drag.current;
    const { width, height } = currentTarget.getBoundingClientRect();
    change(moved(from, held, (clientX - start.clientX) / width, (clientY - start.clientY) / height));
  };
  const step = (edge: Edge) => (event: KeyboardEvent) => {
    const distance = (keySteps[event.key] ?? 0) * (event.shiftKey ? 10 : 1);
    if (distance === 0 || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    change(moved(area, [edge], distance, distance));
  };

  const inset = [top, 1 - right, 1 - bottom, left].map((part) => `${(part * 100).toFixed(3)}%`).join(' ');
  return (
    <div
      class="crop-area"
      dir="ltr"
      style={{ '--ratio': String(size.width / size.height) }}
      onPointerMove={follow}
      onPointerUp={release}
      onPointerCancel={release}
    >
      <canvas ref={canvas} role="img" aria-label={photo.file.name} />
      <div class={`crop-selection ${area === crop ? '' : 'is-blur'}`} style={{ inset }} onPointerDown={grab(edges)}>
        {edges.map((edge) => (
          <div
            key={edge}
            data-edges={edge}
            role="slider"
            tabIndex={0}
            aria-label={photoTexts().edges[edge]}
            aria-orientation={edge === 'top' || edge === 'bottom' ? 'vertical' : 'horizontal'}
            aria-valuenow={Math.round(area[edge] * 100)}
            onPointerDown={grab([edge])}
            onKeyDown={step(edge)}
          />
        ))}
        {corners.map((held) => (
          <div key={held.join()} data-edges={held.join(' ')} onPointerDown={grab(held)} />
        ))}
      </div>
    </div>
  );
}
