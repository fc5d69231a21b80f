import type { Throttle } from "../../base/spare-time.ts";
import type { TickLimiter } from "../../base/turns.ts";
import type { ServiceOptions } from "../options.ts";
import type { Service } from "../types.ts";

/** What the verbs for rules, publications and buckets work with. */
export interface FolderOptions extends ServiceOptions {
  readonly throttle: Throttle;
  readonly ticks: TickLimiter;
  /** For the marker files of level 3. */
  readonly files: Pick<Service, "deposit" | "edit" | "remove">;
}
