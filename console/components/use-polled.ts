/** A Preact hook for data that the cluster status does not hold, and that changes while the user watches. */

import { useEffect, useRef, useState } from "preact/hooks";
import { useQuery } from "./async-hooks.ts";

const minPauseMs = 2000;
/** Keeps a costly request, such as a count of all files, to a tenth of the time. */
const pauseFactor = 9;

/** Calls `load` again after each error, and after each result for which `mayChange` holds, and when `subject` changes. */
export function usePolled<Data>(
  load: (signal: AbortSignal) => Promise<Data>,
  mayChange: (data: Data) => boolean = () => true,
  subject = "",
) {
  const [round, setRound] = useState(0);
  const startedAt = useRef(0);
  const wanted = `${round} ${subject}`;
  const { key, data, error } = useQuery(wanted, (signal) => {
    startedAt.current = performance.now();
    return load(signal);
  });
  const reload = () => setRound((previous) => previous + 1);
  const isLoading = key !== wanted;
  const isDue = !isLoading && (error !== undefined || (data !== undefined && mayChange(data)));
  useEffect(() => {
    if (!isDue) return undefined;
    const timer = setTimeout(reload, Math.max(minPauseMs, pauseFactor * (performance.now() - startedAt.current)));
    return () => clearTimeout(timer);
  }, [isDue, round]);
  return { data, error, isLoading, reload };
}
