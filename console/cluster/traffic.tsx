/**
 * The traffic charts on the Cluster page: deposits and retrievals of the last 15 minutes, and their latest latency.
 */

import { useEffect } from "preact/hooks";
import { clockTime, milliseconds } from "../format.ts";
import { followTraffic, type Sample, samples } from "../state/traffic.ts";
import { text } from "../text/text.ts";

type Kind = "deposits" | "retrievals";

export function Traffic() {
  useEffect(followTraffic, []);
  const { traffic: strings } = text.value;
  const [oldest] = samples.value;
  return (
    <section class="traffic" aria-labelledby="traffic-title">
      <div class="section-head">
        <h2 id="traffic-title">{strings.title}</h2>
        {oldest !== undefined && <span class="dim">{strings.since(clockTime(oldest.at))}</span>}
      </div>
      <RateChart kind="deposits" />
      <RateChart kind="retrievals" />
    </section>
  );
}

/** An area chart of requests per second. */
function RateChart({ kind }: { readonly kind: Kind }) {
  const { traffic: strings } = text.value;
  const rates = samples.value.map((sample) => sample[kind]);
  const total = rates.reduce((sum, { count = 0 }) => sum + count, 0);
  const peak = Math.max(...rates.map(({ perSecond }) => perSecond), 0);
  const medianMs = rates.findLast((rate) => rate.medianMs !== null)?.medianMs ?? null;
  const figures = [
    peak === 0 ? strings.idle : strings.total(total),
    // A single request in a sample is a fraction of a request per second, which tells nothing.
    ...(peak >= 2 ? [strings.peak(Math.round(peak))] : []),
    ...(medianMs === null ? [] : [strings.latency(milliseconds(medianMs))]),
  ];
  return (
    <div class="strip">
      <div class="strip-head">
        <h3>{strings[kind]}</h3>
        {figures.map((value) => (
          <p key={value}>{value}</p>
        ))}
      </div>
      <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true">
        <polygon points={polygonPoints(samples.value, kind, peak)} vector-effect="non-scaling-stroke" />
      </svg>
    </div>
  );
}

/** The minimum time span of a chart, so that the first few samples are not stretched over its whole width. */
const minSpanMs = 60_000;

/** Returns the SVG points of the area under the rate curve, in a 1000 by 100 view box. */
function polygonPoints(shown: readonly Sample[], kind: Kind, peak: number): string {
  const times = shown.map(({ at }) => Date.parse(at));
  const to = times.at(-1) ?? 0;
  const widthMs = Math.max(to - (times[0] ?? 0), minSpanMs);
  const toX = (time: number) => Math.round(1000 - (1000 * (to - time)) / widthMs);
  const points = shown.map(
    (sample, index) =>
      `${toX(times[index] ?? to)},${Math.round(100 - (98 * sample[kind].perSecond) / Math.max(peak, 1))}`,
  );
  return [`${toX(times[0] ?? to)},100`, ...points, "1000,100"].join(" ");
}
