/** A small chart of one value over time. It has no axes, so the figures beside it give the scale. */

interface Point {
  readonly at: string;
  readonly value: number;
}

interface AreaChartProps {
  readonly title: string;
  readonly figures: readonly string[];
  /** Oldest first. */
  readonly points: readonly Point[];
  readonly isBad?: boolean;
}

export function AreaChart({ title, figures, points, isBad = false }: AreaChartProps) {
  return (
    <div class={isBad ? "strip bad" : "strip"}>
      <div class="strip-head">
        <h3>{title}</h3>
        {figures.map((value) => (
          <p key={value}>{value}</p>
        ))}
      </div>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true">
        <polygon points={polygonPoints(points)} vector-effect="non-scaling-stroke" />
      </svg>
    </div>
  );
}

/** The minimum time span of a chart, so that the first few points are not stretched over its whole width. */
const minSpanMs = 60_000;

/** Returns the SVG points of the area under the curve, in a 1000 by 100 view box. */
function polygonPoints(points: readonly Point[]): string {
  const times = points.map(({ at }) => Date.parse(at));
  const to = times.at(-1) ?? 0;
  const widthMs = Math.max(to - (times[0] ?? 0), minSpanMs);
  const top = Math.max(...points.map(({ value }) => value), 1);
  const toX = (time: number) => Math.round(1000 - (1000 * (to - time)) / widthMs);
  const curve = points.map(({ at, value }) => `${toX(Date.parse(at))},${Math.round(100 - (98 * value) / top)}`);
  return [`${toX(times[0] ?? to)},100`, ...curve, "1000,100"].join(" ");
}
