import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { ServiceOptions } from "../options.ts";
import type { Service } from "../types.ts";

/** What the verbs for rules, publications and buckets work with. */
export interface FolderOptions extends ServiceOptions {
  readonly throttle: Throttle;
  readonly ticks: TickLimiter;
  /** For the marker files of level 3. */
  readonly files: Pick<Service, "deposit" | "edit" | "remove">;
}
