/** The dependencies shared by the operations on version histories. */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { ServiceOptions } from "../options.ts";
import type { HistorySource } from "./history-reader.ts";

export type VersionOptions = ServiceOptions & { readonly ticks: TickLimiter };

export function historySourceOf({ replication, ticks }: VersionOptions): HistorySource {
  return { catalog: replication.catalog, ticks };
}
