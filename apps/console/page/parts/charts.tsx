// Charts as SVG: lines over time, columns over time, small lines in cells. They take the page's colours, and each can be read as a table.
import { useId, useRef, useState } from "preact/hooks";
import { useKeys } from "../lib/keys.ts";
import { count } from "../lib/numbers.ts";
import { timeZone } from "../lib/preferences.ts";
import { useStore } from "../lib/store.ts";
import { shortTime } from "../lib/time.ts";
import { Scrolls } from "./scrolls.tsx";

export interface Series {
  readonly name: string;
  readonly values: readonly (number | null)[];
}

interface LineChartProps {
  /** What the chart shows, in one sentence for screen readers. */
  summary: string;
  atMs: readonly number[];
  series: readonly Series[];
  /** The unit of all lines in the chart, such as `records/s`. */
  unit: string;
  height?: number;
  format?: (value: number) => string;
}

const colors = ["var(--series-1)", "var(--series-2)", "var(--series-3)", "var(--series-4)"];
const dashes = ["", "5 4", "2 3", "8 3 2 3"];

/** The next larger round number, for the top of a chart. So the lines of the grid stand at round numbers, and little of the chart stays empty. */
function roundUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10].map((step) => step * power).find((step) => step >= value * 0.999) ?? value;
}

/**
 * The SVG path of a line. It has a gap where a value is missing, and a dot for a value that stands alone. `x` and `y` turn an index and a value into
 * coordinates.
 */
function linePath(
  values: readonly (number | null)[],
  x: (index: number) => number,
  y: (value: number) => number,
): string {
  let path = "";
  let isDown = false;
  values.forEach((value, index) => {
    if (value !== null)
      path += `${isDown ? "L" : "M"}${x(index).toFixed(1)} ${y(value).toFixed(1)}${isDown ? "" : "h0"}`;
    isDown = value !== null;
  });
  return path;
}

/** Leaves out the moments before the first value of any line, such as those before a group existed. */
function fromFirstValue({ atMs, series }: LineChartProps): Pick<LineChartProps, "atMs" | "series"> {
  const first = atMs.findIndex((_, index) => series.some(({ values }) => typeof values[index] === "number"));
  if (first <= 0) return { atMs, series };
  return { atMs: atMs.slice(first), series: series.map((line) => ({ ...line, values: line.values.slice(first) })) };
}

export function LineChart(props: LineChartProps) {
  const { summary, unit, height = 160, format = count } = props;
  const { atMs, series } = fromFirstValue(props);
  const zone = useStore(timeZone);
  const [isTable, setTable] = useState(false);
  const [at, setAt] = useState<number | null>(null);
  const box = useRef<HTMLDivElement>(null);
  const id = useId();
  useKeys({ v: () => setTable(!isTable) });
  const knownOf = ({ values }: Series): number[] => values.filter((value) => value !== null);
  const known = series.flatMap(knownOf);
  const isEmpty = known.length === 0;
  const top = roundUp(Math.max(0, ...known));
  const last = atMs.length - 1;
  const spanMs = (atMs[last] ?? 0) - (atMs[0] ?? 0);
  // The drawing is 1,000 units wide and is stretched to the width of its box. Texts stand outside of it, so that they are not stretched.
  const x = (index: number): number => (spanMs <= 0 ? 0 : ((atMs[index]! - atMs[0]!) / spanMs) * 1000);
  const y = (value: number): number => height - 4 - (value / top) * (height - 8);

  if (isTable)
    return <ChartTable atMs={atMs} series={series} unit={unit} format={format} onClose={() => setTable(false)} />;
  const shown = at ?? last;
  return (
    <figure class="stack tight" aria-labelledby={id}>
      <figcaption class="legend">
        <span id={id} class="hidden-text">
          {summary}
        </span>
        {series.map((line, index) => (
          <span key={line.name}>
            <i style={{ borderColor: colors[index], borderTopStyle: index === 0 ? "solid" : "dashed" }} />
            {line.name} <strong>{typeof line.values[shown] === "number" ? format(line.values[shown]) : "–"}</strong>
          </span>
        ))}
        <span class="push">{at === null ? unit : `${unit}, ${shortTime(atMs[at] ?? 0, zone)}`}</span>
        <button type="button" class="link small" onClick={() => setTable(true)}>
          as a table
        </button>
      </figcaption>
      <span class="high">{!isEmpty && format(top)}</span>
      <div
        ref={box}
        class="chart plot"
        style={{ height: `${height}px` }}
        onPointerMove={(event) => {
          const area = event.currentTarget.getBoundingClientRect();
          const pointer = ((event.clientX - area.left) / area.width) * 1000;
          const distances = atMs.map((_, index) => Math.abs(x(index) - pointer));
          setAt(last < 0 ? null : distances.indexOf(Math.min(...distances)));
        }}
        onPointerLeave={() => setAt(null)}
      >
        <svg viewBox={`0 0 1000 ${height}`} height={height} preserveAspectRatio="none" aria-hidden="true">
          {(isEmpty ? [0] : [0, top / 2, top]).map((value) => (
            <line
              key={value}
              class="grid"
              x1="0"
              x2="1000"
              y1={y(value)}
              y2={y(value)}
              vector-effect="non-scaling-stroke"
            />
          ))}
          {at !== null && (
            <line class="cursor" x1={x(at)} x2={x(at)} y1="0" y2={height} vector-effect="non-scaling-stroke" />
          )}
          {(isEmpty ? [] : series).map((line, index) => (
            <path
              key={line.name}
              d={linePath(line.values, x, y)}
              stroke={colors[index]}
              stroke-dasharray={dashes[index]}
            />
          ))}
        </svg>
        {isEmpty && <span class="none muted">The line begins with the first sample</span>}
      </div>
      <div class="row small muted" aria-hidden="true">
        <span>{atMs.length > 0 && shortTime(atMs[0] ?? 0, zone)}</span>
        <span class="push">{atMs.length > 0 && "now"}</span>
      </div>
    </figure>
  );
}

function ChartTable({
  atMs,
  series,
  unit,
  format,
  onClose,
}: Omit<LineChartProps, "summary"> & { onClose: () => void; format: (value: number) => string }) {
  const zone = useStore(timeZone);
  return (
    <div class="stack tight">
      <button type="button" class="link small" onClick={onClose}>
        as a chart
      </button>
      <Scrolls label={`Figures in ${unit}`}>
        <table class="plain">
          <thead>
            <tr>
              <th scope="col">Time</th>
              {series.map((line) => (
                <th key={line.name} scope="col" class="right">
                  {line.name}, {unit}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {atMs.map((time, index) => (
              <tr key={time}>
                <td>{shortTime(time, zone)}</td>
                {series.map((line) => (
                  <td key={line.name} class="right">
                    {typeof line.values[index] === "number" ? format(line.values[index]) : "–"}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </Scrolls>
    </div>
  );
}

/** A small chart with one line, in a table's cell. The number beside the chart says the same, so screen readers leave the chart out. */
export function Spark({ values, width = 56 }: { values: readonly (number | null)[] | null; width?: number }) {
  const height = 16;
  const known = (values ?? []).filter((value) => value !== null);
  const top = Math.max(1e-9, ...known);
  const last = Math.max(1, (values?.length ?? 1) - 1);
  return (
    <svg class="spark" width={width} height={height} viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
      {known.length > 1 && (
        <path
          stroke="currentColor"
          d={linePath(
            values ?? [],
            (index) => (index / last) * width,
            (value) => height - 1.5 - (value / top) * (height - 3),
          )}
        />
      )}
    </svg>
  );
}

/** A bar that shows a share of a whole, such as how full a disk is. */
export function Meter({ share, level = "", label }: { share: number; level?: "" | "warn" | "bad"; label: string }) {
  const percent = Math.max(0, Math.min(100, share * 100));
  return (
    // biome-ignore lint/a11y/useSemanticElements: browsers draw a `meter` in their own colours
    <div
      class={`meter ${level}`}
      role="meter"
      aria-label={label}
      aria-valuenow={Math.round(percent)}
      aria-valuemin={0}
      aria-valuemax={100}
    >
      <i style={{ width: `${percent}%` }} />
    </div>
  );
}
