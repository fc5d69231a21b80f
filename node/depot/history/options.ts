import type { Turns } from "../../base/turns.ts";
import type { DepotOptions } from "../options.ts";
import type { HistorySource } from "./reader.ts";

export type HistoryOptions = DepotOptions & { readonly turns: Turns };

export function sourceOf({ replication, turns }: HistoryOptions): HistorySource {
  return { catalog: replication.catalog, turns };
}
