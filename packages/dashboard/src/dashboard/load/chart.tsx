import { useEffect, useMemo, useRef } from 'preact/hooks';
import type uPlot from 'uplot';
import { clockTime, figure } from '../format.ts';
import { colorAt, type Line } from './charts.ts';

interface ChartProps {
  readonly lines: readonly Line[];
  /** Restricts the y axis to integers. */
  readonly isWhole: boolean;
  readonly stepMs: number;
  /** The minimum time span of the x axis, since a recently started node has little data. */
  readonly spanMs: number;
}

const HEIGHT_PX = 150;

export function Chart(props: ChartProps) {
  const { lines, stepMs, spanMs } = props;
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const data = useRef<uPlot.AlignedData>([[]]);
  data.current = useMemo(() => dataOf(lines, stepMs), [lines, stepMs]);
  useEffect(() => {
    const element = place.current!;
    let isGone = false;
    const draw = async (): Promise<void> => {
      const { uPlot: Plot } = await import('./plot.ts');
      if (isGone) return;
      plot.current?.destroy();
      plot.current = new Plot(optionsOf(props, element), data.current, element);
    };
    void draw();
    const sizes = new ResizeObserver(() => {
      plot.current?.setSize({ width: element.clientWidth, height: HEIGHT_PX });
    });
    sizes.observe(element);
    // Canvas colours do not follow CSS, so redraw when the colour scheme changes.
    const schemes = new MutationObserver(() => void draw());
    schemes.observe(document.documentElement, { attributeFilter: ['data-scheme'] });
    return () => {
      isGone = true;
      sizes.disconnect();
      schemes.disconnect();
      plot.current?.destroy();
      plot.current = undefined;
    };
  }, [lines.length, spanMs]);
  useEffect(() => plot.current?.setData(data.current), [lines]);
  return <div ref={place} class="chart" aria-hidden="true" />;
}

/** Aligns the lines at their current values, so that the nodes' clocks do not matter. */
function dataOf(lines: readonly Line[], stepMs: number): uPlot.AlignedData {
  const nowMs = Date.now();
  const length = Math.max(1, ...lines.map(({ values }) => values.length));
  const times = Array.from({ length }, (_, at) => (nowMs - (length - 1 - at) * stepMs) / 1_000);
  return [
    times,
    ...lines.map(({ values }) => times.map((_, at) => values[at - length + values.length] ?? null)),
  ];
}

/** Axis steps for integer values. */
const WHOLE_STEPS = Array.from({ length: 10 }, (_, at) => [1, 2, 5].map((step) => step * 10 ** at));

function optionsOf({ lines, isWhole, spanMs }: ChartProps, element: HTMLElement): uPlot.Options {
  const style = getComputedStyle(element);
  // A canvas does not support light-dark(), so resolve the colour on an element.
  const colorOf = (name: string): string => {
    element.style.color = `var(${name})`;
    const { color } = style;
    element.style.color = '';
    return color;
  };
  const muted = colorOf('--muted');
  const grid = { stroke: colorOf('--line'), width: 1 };
  const font = `11px ${style.fontFamily}`;
  const axis = { stroke: muted, font, grid, ticks: { show: false } };
  return {
    width: element.clientWidth,
    height: HEIGHT_PX,
    legend: { show: false },
    cursor: { show: false },
    // A time label at the right end extends beyond the axis by half its width.
    padding: [8, 26, 0, 0],
    scales: {
      x: { range: (_plot, min, max) => [Math.min(min, max - spanMs / 1_000), max] },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.1 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 22,
        grid: { show: false },
        space: 90,
        values: (_plot, seconds) => seconds.map((second) => clockTime(second * 1_000)),
      },
      {
        ...axis,
        size: 50,
        space: 36,
        ...(isWhole && { incrs: WHOLE_STEPS.flat() }),
        values: (_plot, values) => values.map(figure),
      },
    ],
    series: [
      {},
      ...lines.map((_, at) => ({
        stroke: colorOf(colorAt(at)),
        width: 1.5,
        points: { show: false },
      })),
    ],
  };
}
