// Zooms and pans the image in a stage element with the wheel, a pinch, a double tap or a drag, and detects swipes.
// Points are in CSS pixels from the centre of the stage.
import { signal } from '@preact/signals';

import { clamp } from '../clamp.js';
import type { Direction } from './history.js';

const usualScaleMax = 8;
const doubleTapScale = 2.5;
const doubleTapMs = 400;
const doubleTapPx = 40;
const tapPx = 10;
const swipePx = 60;
const tallRatio = 3; // of height to width; a screenshot of a single phone screen stays below it
const readingWidthPxMax = 720;

interface Point {
  x: number;
  y: number;
}

const centre: Point = { x: 0, y: 0 };
const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

export class Zoom {
  readonly view = signal({ scale: 1, ...centre });
  readonly stage: { current: HTMLDivElement | null } = { current: null };
  readonly #onSwipe: (side: Direction) => void;
  readonly #pointers = new Map<number, Point>();
  #start: Point | undefined; // of a gesture with a single pointer
  #lastTap: (Point & { timeMs: number }) | undefined;

  // `onSwipe` receives 1 if the user pulls in the image on the right, and -1 for the one on the left.
  constructor(onSwipe: (side: Direction) => void) {
    this.#onSwipe = onSwipe;
  }

  // The image's style. Reading it renders the calling view again when it changes.
  get style(): { transform: string } {
    const { scale, x, y } = this.view.value;
    return { transform: `translate(${String(x)}px, ${String(y)}px) scale(${String(scale)})` };
  }

  get scaleMax(): number {
    return Math.max(usualScaleMax, 2 * this.#readingScale());
  }

  reset(): void {
    this.view.value = { scale: 1, ...centre };
  }

  // The image's `onLoad` handler. A very tall image opens at reading width, at its top.
  readonly onLoad = (): void => {
    const stage = this.stage.current;
    const image = this.#tallImage();
    if (!stage || !image) return;
    const widthPx = Math.min(stage.clientWidth, image.naturalWidth, readingWidthPxMax);
    const heightPx = (widthPx * image.naturalHeight) / image.naturalWidth;
    if (this.view.peek().scale === 1) this.transform(heightPx / stage.clientHeight, centre, { x: 0, y: heightPx });
  };

  // While this is true, swipes and the left and right keys step to the neighbours instead of panning.
  get fitsWidth(): boolean {
    const { scale } = this.view.peek();
    const stage = this.stage.current;
    const image = this.#tallImage();
    if (scale === 1 || !stage || !image) return scale === 1;
    return (scale * stage.clientHeight * image.naturalWidth) / image.naturalHeight < stage.clientWidth + 1;
  }

  // Scales the image by `factor` and moves the part under `from` to `to`, as far as the edges allow.
  transform(factor: number, from = centre, to = from): void {
    const stage = this.stage.current;
    const image = stage?.querySelector('img');
    if (!stage || !image?.naturalWidth) return;
    const before = this.view.peek();
    const scale = clamp(before.scale * factor, 1, this.scaleMax);
    const fit = Math.min(stage.clientWidth / image.naturalWidth, stage.clientHeight / image.naturalHeight);
    const offset = (axis: keyof Point, imagePx: number, stagePx: number): number => {
      const limit = Math.max(0, (imagePx * fit * scale - stagePx) / 2);
      return clamp(to[axis] - ((from[axis] - before[axis]) * scale) / before.scale, -limit, limit);
    };
    const x = offset('x', image.naturalWidth, stage.clientWidth);
    this.view.value = { scale, x, y: offset('y', image.naturalHeight, stage.clientHeight) };
  }

  // Spread these into the stage element.
  readonly handlers = {
    onWheel: (event: WheelEvent): void => {
      event.preventDefault();
      const unitPx = event.deltaMode === event.DOM_DELTA_PIXEL ? 1 : 30;
      if (!event.ctrlKey && this.#tallImage() && this.view.peek().scale > 1)
        return this.transform(1, { x: event.deltaX * unitPx, y: event.deltaY * unitPx }, centre);
      // A touchpad reports a pinch as small wheel steps with the Control key.
      const deltaPx = event.deltaY * unitPx * (event.ctrlKey ? 4 : 1);
      this.transform(2 ** clamp(-deltaPx / 300, -1, 1), this.#pointOf(event));
    },
    onPointerDown: (event: PointerEvent): void => {
      if (event.button !== 0 || this.#pointers.size === 2 || event.target instanceof HTMLButtonElement) return;
      this.stage.current?.setPointerCapture(event.pointerId);
      this.#pointers.set(event.pointerId, this.#pointOf(event));
      this.#start = this.#pointers.size === 1 ? this.#pointOf(event) : undefined;
    },
    onPointerMove: (event: PointerEvent): void => {
      const from = this.#pointers.get(event.pointerId);
      if (!from) return;
      const to = this.#pointOf(event);
      const other = [...this.#pointers.values()].find((point) => point !== from);
      this.#pointers.set(event.pointerId, to);
      if (!other) return this.transform(1, from, to);
      const middle = ({ x, y }: Point): Point => ({ x: (x + other.x) / 2, y: (y + other.y) / 2 });
      this.transform(distance(to, other) / Math.max(1, distance(from, other)), middle(from), middle(to));
    },
    onPointerUp: (event: PointerEvent): void => {
      if (!this.#pointers.delete(event.pointerId) || !this.#start) return;
      const end = this.#pointOf(event);
      const [right, down] = [end.x - this.#start.x, end.y - this.#start.y];
      if (distance(this.#start, end) < tapPx) this.#onTap(end, event.timeStamp);
      else if (this.fitsWidth && Math.abs(right) > Math.max(swipePx, Math.abs(down))) this.#onSwipe(right < 0 ? 1 : -1);
    },
    onPointerCancel: (event: PointerEvent): void => {
      this.#pointers.delete(event.pointerId);
    },
  };

  #tallImage(): HTMLImageElement | undefined {
    const image = this.stage.current?.querySelector('img');
    return image && image.naturalHeight > tallRatio * image.naturalWidth ? image : undefined;
  }

  #onTap(point: Point, timeMs: number): void {
    const last = this.#lastTap;
    const isDouble = last && timeMs - last.timeMs < doubleTapMs && distance(last, point) < doubleTapPx;
    this.#lastTap = isDouble ? undefined : { ...point, timeMs };
    if (!isDouble) return;
    if (this.view.peek().scale > 1) this.reset();
    else this.transform(Math.max(doubleTapScale, this.#readingScale()), point);
  }

  // The scale at which the image fills the stage or reaches its own size. A long screenshot is legible at this scale.
  #readingScale(): number {
    const stage = this.stage.current;
    const image = stage?.querySelector('img');
    if (!stage?.clientHeight || !image?.naturalWidth) return 1;
    const fits = [stage.clientWidth / image.naturalWidth, stage.clientHeight / image.naturalHeight];
    return Math.min(1, Math.max(...fits)) / Math.min(...fits);
  }

  #pointOf({ clientX, clientY }: MouseEvent): Point {
    const { x, y, width, height } = this.stage.current?.getBoundingClientRect() ?? new DOMRect();
    return { x: clientX - x - width / 2, y: clientY - y - height / 2 };
  }
}
