/** The dependencies and request types shared by the operations on folder rules, publications and buckets. */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { RulesChange } from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import type { SettingContext } from "../request/propose-once.ts";

export interface FolderOptions extends ServiceOptions {
  readonly throttle: Throttle;
  readonly ticks: TickLimiter;
}

export interface NewBucket extends Pick<CommandOf<"create-bucket">, "settings" | "hasLocks" | "listedAs"> {
  /** For a bucket that comes from another store. Defaults to now. */
  readonly createdAt?: WallMs | undefined;
}
export type VersioningChange = Pick<RulesChange, "s3Versions" | "hasLocks" | "retention">;

export interface DeleteBucketContext extends SettingContext {
  /** Called once the bucket is found empty, to remove anything else that belongs to it. */
  readonly whenEmpty?: (() => Promise<void>) | undefined;
}
