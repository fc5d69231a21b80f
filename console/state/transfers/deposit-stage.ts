import type { DepositAnswerJson, FileRecordJson } from "../../../client/index.ts";

/** The progress of one deposit of this page. */
export type DepositStage =
  | { readonly type: "waiting" }
  /** `retryError`: why nothing is sent at the moment; it is tried again. */
  | {
      readonly type: "sending";
      readonly sentBytes: number;
      readonly bytesPerSecond: number;
      readonly retryError?: Error;
    }
  /** The node is silent, or reaches no majority: it begins again by itself once there is an answer. */
  | { readonly type: "cut-off" }
  /** A file of the same name and size is there: the bytes are read to see whether it is the same. */
  | { readonly type: "comparing" }
  /** The bytes are there; the nodes sync them. */
  | { readonly type: "settling" }
  | {
      readonly type: "replicating";
      readonly present: number;
      readonly wanted: number;
      readonly response: DepositAnswerJson;
    }
  | { readonly type: "done"; readonly outcome: DepositAnswerJson["outcome"] }
  /**
   * Another file has the name: the user decides whether to replace the one with this entity tag. `isNewer`: it took the place of
   * the one that the user wanted to replace.
   */
  | { readonly type: "exists"; readonly etag: string; readonly isNewer: boolean }
  /** The user wants the other file to stay. */
  | { readonly type: "kept" }
  | { readonly type: "failed"; readonly error: unknown }
  | { readonly type: "stopped" };

export interface Deposit {
  readonly id: number;
  /** The client that was signed in when it was added. */
  readonly owner: string | undefined;
  readonly name: string;
  readonly file: File;
  readonly replicas: number | undefined;
  readonly stage: DepositStage;
  readonly controller: AbortController;
  /** The entity tag of the only file that it may replace. */
  readonly replaces: string | undefined;
  /** How often it was cut off. */
  readonly outages: number;
}

/** The user need not wait any more: they were acknowledged, though the last replicas may wait for a dead node, or given up. */
export const finalStages: readonly DepositStage["type"][] = ["done", "replicating", "kept", "stopped"];
/** They take one of the connections. While all are cut off, no other deposit is tried in vain. */
export const activeStages: readonly DepositStage["type"][] = ["sending", "cut-off", "comparing", "settling"];

/** Once all bytes are there, the nodes finish the deposit. */
export function canStop({ stage }: Deposit): boolean {
  return stage.type !== "settling" && !finalStages.includes(stage.type);
}

/** The deposit is safe already; the last replicas are shown as they come. */
export function stageOf(response: DepositAnswerJson, { replicas, placement }: FileRecordJson): DepositStage {
  const present = placement.filter(({ state }) => state === "present").length;
  return replicationStage(response, present, replicas);
}

export function replicationStage(response: DepositAnswerJson, present: number, wanted: number): DepositStage {
  if (present >= wanted) return { type: "done", outcome: response.outcome };
  return { type: "replicating", present, wanted, response };
}
