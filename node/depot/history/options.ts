import type { TickLimiter } from "../../base/turns.ts";
import type { ServiceOptions } from "../options.ts";
import type { HistorySource } from "./reader.ts";

export type VersionOptions = ServiceOptions & { readonly ticks: TickLimiter };

export function historySourceOf({ replication, ticks }: VersionOptions): HistorySource {
  return { catalog: replication.catalog, ticks };
}
