/**
 * The types that describe one deposit (upload) in the console and the stages it passes through. `deposits.ts` drives
 * the stages, and the deposit tray displays them.
 */

import { countedReplicas } from "../../../client/display/state-labels.ts";
import type { DepositResult, FileRecordJson, PutOptions } from "../../../client/index.ts";

export type DepositStage =
  | { readonly type: "waiting" }
  /** `retryError` is set while the transfer is interrupted and being retried. */
  | {
      readonly type: "sending";
      readonly sentBytes: number;
      readonly bytesPerSecond: number;
      readonly retryError?: Error;
    }
  /** In flight with other small files, in one request. */
  | { readonly type: "batched" }
  /** No node responds, or no majority is reachable. The deposit restarts automatically after the outage. */
  | { readonly type: "cut-off" }
  /** A file with this name exists. If the sizes match, the local file is hashed to see whether it is identical. */
  | { readonly type: "comparing" }
  /** All bytes are sent, and the nodes are syncing them to disk. */
  | { readonly type: "settling" }
  | {
      readonly type: "replicating";
      readonly present: number;
      readonly wanted: number;
      readonly response: DepositResult;
    }
  | { readonly type: "done"; readonly outcome: DepositResult["outcome"] }
  /**
   * A different file has this name, and the user must decide whether to replace the version with this entity tag.
   * `isNewer`: the version that the user agreed to replace has itself been replaced.
   */
  | { readonly type: "exists"; readonly etag: string; readonly isNewer: boolean }
  /** The user chose to keep the existing file. */
  | { readonly type: "kept" }
  | { readonly type: "failed"; readonly error: unknown }
  | { readonly type: "stopped" };

export interface Deposit {
  readonly id: number;
  /** The client that was signed in when the deposit was queued. */
  readonly owner: string | undefined;
  readonly name: string;
  readonly file: File;
  readonly replicas: number | undefined;
  readonly stage: DepositStage;
  readonly controller: AbortController;
  /** The entity tag of the only version that this deposit may replace. */
  readonly replaces: string | undefined;
  /** The number of outages that have interrupted this deposit. */
  readonly outages: number;
  /** Whether the deposit gets a request of its own, because it failed in a batch. */
  readonly isAlone: boolean;
}

/** A deposit replaces no file, except the version that the user agreed to replace. */
export function preconditionOf({ replaces }: Deposit): Pick<PutOptions, "ifMatch" | "ifNoneMatch"> {
  return replaces === undefined ? { ifNoneMatch: "*" } : { ifMatch: replaces };
}

/** The file's own date. A folder's marker has none, and the API takes only years of four digits. */
export function dateOf({ name, file }: Deposit): Pick<PutOptions, "sourceModifiedAt"> {
  const date = new Date(file.lastModified).toJSON() as string | null;
  return date === null || name.endsWith("/") || !/^\d{4}-/.test(date) ? {} : { sourceModifiedAt: date };
}

/**
 * Stages in which the deposit is acknowledged or abandoned. An acknowledged deposit may still wait for its last
 * replicas, but the user need not wait.
 */
export const finalStages: readonly DepositStage["type"][] = ["done", "replicating", "kept", "stopped"];
/** Stages in which the deposit proceeds without the user. */
export const activeStages: readonly DepositStage["type"][] = [
  "waiting",
  "sending",
  "batched",
  "cut-off",
  "comparing",
  "settling",
];

/** A deposit cannot be stopped once all its bytes may have been sent, because the nodes complete it anyway. */
export function canStop({ stage }: Deposit): boolean {
  return stage.type !== "settling" && stage.type !== "batched" && !finalStages.includes(stage.type);
}

/** Returns the stage of an acknowledged deposit: `replicating` until all replicas are present, then `done`. */
export function stageOf(response: DepositResult, { replicas, placement }: FileRecordJson): DepositStage {
  // A guest is told nothing of replicas, nor is a user who may not read a file after its resumable upload.
  if (placement.length === 0) return { type: "done", outcome: response.outcome };
  const present = countedReplicas(placement).filter(({ state }) => state === "present").length;
  return replicationStage(response, present, replicas);
}

export function replicationStage(response: DepositResult, present: number, wanted: number): DepositStage {
  if (present >= wanted) return { type: "done", outcome: response.outcome };
  return { type: "replicating", present, wanted, response };
}
