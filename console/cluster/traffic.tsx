/**
 * The traffic charts on the Cluster page: deposits and retrievals of the last 15 minutes, and their latest latency.
 */

import { useEffect } from "preact/hooks";
import { AreaChart } from "../components/area-chart.tsx";
import { clockTime, milliseconds } from "../format.ts";
import { followTraffic, samples } from "../state/traffic.ts";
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
  const total = rates.reduce((sum, { count }) => sum + count, 0);
  const peak = Math.max(...rates.map(({ perSecond }) => perSecond), 0);
  const medianMs = rates.findLast((rate) => rate.medianMs !== null)?.medianMs ?? null;
  const figures = [
    peak === 0 ? strings.idle : strings.total(total),
    // A single request in a sample is a fraction of a request per second, which tells nothing.
    ...(peak >= 2 ? [strings.peak(Math.round(peak))] : []),
    ...(medianMs === null ? [] : [strings.latency(milliseconds(medianMs))]),
  ];
  const points = samples.value.map((sample) => ({ at: sample.at, value: sample[kind].perSecond }));
  return <AreaChart title={strings[kind]} figures={figures} points={points} />;
}
