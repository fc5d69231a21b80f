import type { Pace } from "../../base/spare-time.ts";
import type { Turns } from "../../base/turns.ts";
import type { DepotOptions } from "../options.ts";
import type { Depot } from "../types.ts";

/** What the verbs for rules, publications and buckets work with. */
export interface FolderOptions extends DepotOptions {
  readonly pace: Pace;
  readonly turns: Turns;
  /** For the marker files of level 3. */
  readonly files: Pick<Depot, "deposit" | "edit" | "remove">;
}
