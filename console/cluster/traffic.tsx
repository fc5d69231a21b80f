/**
 * The traffic charts on the Cluster page: deposit and retrieval rates of the last 15 minutes, and current latencies.
 */

import { useEffect } from "preact/hooks";
import { clockTime, milliseconds, rate } from "../format.ts";
import { followTraffic, type Sample, samples } from "../state/traffic.ts";
import { text } from "../text/text.ts";

type Kind = "deposits" | "retrievals";

export function Traffic() {
  useEffect(followTraffic, []);
  const { traffic: strings } = text.value;
  const newest = samples.value.at(-1);
  return (
    <section class="traffic" aria-labelledby="traffic-title">
      <div class="section-head">
        <h2 id="traffic-title">{strings.title}</h2>
        {newest !== undefined && <time class="dim">{clockTime(newest.at)}</time>}
      </div>
      <RateChart kind="deposits" />
      <RateChart kind="retrievals" />
    </section>
  );
}

/** An area chart of requests per second. */
function RateChart({ kind }: { readonly kind: Kind }) {
  const { traffic: strings } = text.value;
  const { perSecond = 0, medianMs = null, p99Ms = null } = samples.value.at(-1)?.[kind] ?? {};
  const peak = Math.max(...samples.value.map((sample) => sample[kind].perSecond), 0);
  const latencies =
    medianMs === null || p99Ms === null
      ? [strings.idle]
      : [strings.median(milliseconds(medianMs)), strings.p99(milliseconds(p99Ms))];
  return (
    <div class="strip">
      <div class="strip-head">
        <h3>{strings[kind]}</h3>
        {[strings.perSecond(rate(perSecond)), strings.peak(rate(peak)), ...latencies].map((value) => (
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
