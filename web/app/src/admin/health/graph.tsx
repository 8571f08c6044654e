// A line graph of one metric. The table below it is both its legend and its text alternative.
import type { JSX } from 'preact';

import { period } from '../format.js';
import type { Point, Series } from './series.js';

const minuteMs = 60_000;
export const lineStyles = 5; // defined in health.css

const valuesOf = (points: Point[]): number[] => points.flatMap(({ value }) => value ?? []);
const lineClass = (index: number): string => `line line-${index % lineStyles}`;

// Returns the next round number above `peak`.
function axisMax(peak: number): number {
  const magnitude = 10 ** Math.floor(Math.log10(Math.max(peak, 1)));
  return magnitude * ([1, 2, 5].find((factor) => factor * magnitude > peak) ?? 10);
}

export function peakOf(series: Series[]): number {
  return Math.max(0, ...series.flatMap(({ points }) => valuesOf(points)));
}

interface Props {
  title: string;
  format: (value: number) => string;
  series: Series[];
  gapMsMax: number; // Points that are further apart are not connected.
  peak?: number; // Graphs with the same peak have the same scale.
}

export function Graph({ title, format, series, gapMsMax, peak = peakOf(series) }: Props): JSX.Element {
  const times = series.flatMap(({ points }) => points.map(({ timeMs }) => timeMs));
  const endMs = Math.max(0, ...times);
  const spanMs = minuteMs * Math.max(1, Math.ceil((endMs - Math.min(...times)) / minuteMs));
  const top = axisMax(peak);
  const segment = ({ timeMs, value }: Point, index: number, points: Point[]): string => {
    if (value === undefined) return '';
    const position = `${100 - (100 * (endMs - timeMs)) / spanMs} ${100 - (100 * value) / top}`;
    const previous = points[index - 1];
    return previous?.value !== undefined && timeMs - previous.timeMs <= gapMsMax ? `L${position}` : `M${position}h-1h1`;
  };
  return (
    <div class="graph">
      <h3>{title}</h3>
      <div aria-hidden="true">
        <small>{format(top)}</small>
        <svg class="plot" viewBox="0 0 100 100" preserveAspectRatio="none">
          <path d="M0 0H100M0 50H100M0 100H100" />
          {series.map(({ node, points }, index) => (
            <path key={node} class={lineClass(index)} d={points.map(segment).join('')} />
          ))}
        </svg>
        <p class="axis">
          <small>{period(spanMs / 1000)} earlier</small>
          <small>latest</small>
        </p>
      </div>
      <table aria-label={title}>
        <thead>
          <tr>
            {['Node', 'Latest', 'Min', 'Max'].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {series.map(({ node, points }, index) => {
            const sorted = valuesOf(points).sort((a, b) => a - b);
            return (
              <tr key={node}>
                <th scope="row">
                  <svg viewBox="0 0 20 8" aria-hidden="true">
                    <path class={lineClass(index)} d="M0 4H20" />
                  </svg>
                  {node}
                </th>
                {[points.at(-1)?.value, sorted[0], sorted.at(-1)].map((value, column) => (
                  <td key={column}>{value === undefined ? '–' : format(value)}</td>
                ))}
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
