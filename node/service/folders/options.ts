import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { RulesChange } from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest, EditRequest } from "../request/file-requests.ts";
import type { SettingContext } from "../request/propose-once.ts";
import type { DepositResult, RemoveRequest, RemoveResult } from "../types.ts";

/** What the verbs for rules, publications and buckets work with. */
export interface FolderOptions extends ServiceOptions {
  readonly throttle: Throttle;
  readonly ticks: TickLimiter;
  /** For the marker files of level 3. */
  readonly files: {
    deposit(request: DepositRequest): Promise<DepositResult>;
    edit(request: EditRequest): Promise<FileRecord>;
    remove(name: FileName, request: RemoveRequest): Promise<RemoveResult>;
  };
}

export type NewBucket = Pick<CommandOf<"create-bucket">, "settings" | "hasLocks" | "listedAs">;
export interface CreateBucketContext extends SettingContext {
  /** Level 3 needs several commands, and each is idempotent under an id of its own. */
  readonly step?: ((name: string) => SettingContext) | undefined;
}
export type VersioningChange = Pick<RulesChange, "s3Versions" | "hasLocks" | "retention">;

export interface DeleteBucketContext extends SettingContext {
  /** Removes what else goes with the bucket, once it was found empty. */
  readonly whenEmpty?: (() => Promise<void>) | undefined;
}
