/** The console's Activity page: charts of the last hour's requests, and the recent failures. */

import { useEffect, useState } from "preact/hooks";
import type { DepositoClient, OperatorClient, RequestActivityJson } from "../../client/index.ts";
import { AreaChart } from "../components/area-chart.tsx";
import { useQuery, useSettled } from "../components/async-hooks.ts";
import { ErrorMessage } from "../components/error-message.tsx";
import { SearchField } from "../components/search-field.tsx";
import { usePolled } from "../components/use-polled.ts";
import { bytes, count, list } from "../format.ts";
import { activityClient, readKeyNames, requestIdIn, searchFailures } from "../state/activity.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";
import { FailureTable } from "./failure-table.tsx";

export function ActivityView() {
  const { nav, activity: strings, loading } = text.value;
  useEffect(() => {
    document.title = `${nav.activity} · deposito`;
  }, [nav]);
  const api = activityClient.value;
  return (
    <div class="activity">
      <div class="toolbar">
        <h1>{nav.activity}</h1>
      </div>
      {api !== undefined && <Activity api={api} />}
      {api === undefined && <p>{account.value === undefined ? loading : strings.forbidden}</p>}
    </div>
  );
}

function Activity({ api }: { readonly api: DepositoClient | OperatorClient }) {
  const { activity: strings, loading } = text.value;
  const [search, setSearch] = useState("");
  const settled = useSettled(search);
  const { data, error } = usePolled(
    async (signal) => {
      const requestId = requestIdIn(settled);
      const [activity, recent, ofId] = await Promise.all([
        api.requestActivity({ signal }),
        api.recentFailures({}, { signal }),
        requestId === undefined ? undefined : api.recentFailures({ requestId }, { signal }),
      ]);
      return { activity, recent, ofId, search: settled };
    },
    undefined,
    settled,
  );
  const callers = new Set(data?.recent.failures.map(({ caller }) => caller ?? ""));
  callers.delete("");
  // A separate query, so that the failures still show when the keys cannot be read.
  const { data: keyNames = new Map<string, string>() } = useQuery([...callers].toSorted().join(), (signal) =>
    readKeyNames([...callers], signal),
  );
  if (data === undefined) return error === undefined ? <p>{loading}</p> : <ErrorMessage error={error} />;
  const { activity, recent, ofId } = data;
  const [{ minutes }, { failures }] = [activity, recent];
  const silentNodes = [...new Set([activity, recent, ofId].flatMap((answer) => answer?.silentNodes ?? []))];
  const isAnswered = data.search === search;
  const found = isAnswered && ofId?.failures.length ? ofId.failures : searchFailures(failures, search, keyNames);
  const none = failures.length === 0 ? strings.none : strings.noMatch;
  return (
    <>
      <ErrorMessage error={error} />
      {silentNodes.length > 0 && (
        <p class="problem" role="status">
          {strings.silent(list(silentNodes))}
        </p>
      )}
      <h2>{strings.lastHour}</h2>
      <div class="activity-charts">
        <MinuteChart minutes={minutes} field="requests" format={count} />
        <MinuteChart minutes={minutes} field="errors" format={count} />
        <MinuteChart minutes={minutes} field="receivedBytes" format={bytes} />
        <MinuteChart minutes={minutes} field="sentBytes" format={bytes} />
      </div>
      <div class="section-head">
        <h2>{strings.failures}</h2>
        <SearchField label={strings.search} value={search} onInput={setSearch} />
      </div>
      <p class="dim">{strings.help}</p>
      {found.length > 0 && <FailureTable failures={found} keyNames={keyNames} />}
      {found.length === 0 && <p class="more">{isAnswered ? none : loading}</p>}
    </>
  );
}

interface MinuteChartProps {
  readonly minutes: RequestActivityJson["minutes"];
  readonly field: "requests" | "errors" | "receivedBytes" | "sentBytes";
  readonly format: (value: number) => string;
}

function MinuteChart({ minutes, field, format }: MinuteChartProps) {
  const { activity: strings } = text.value;
  const points = minutes.map((minute) => ({ at: minute.at, value: minute[field] }));
  const total = points.reduce((sum, { value }) => sum + value, 0);
  const peak = Math.max(...points.map(({ value }) => value), 0);
  const figures = [strings.total(format(total)), ...(peak === 0 ? [] : [strings.peak(format(peak))])];
  return (
    <AreaChart
      title={strings.charts[field]}
      figures={figures}
      points={points}
      isBad={field === "errors" && total > 0}
    />
  );
}
