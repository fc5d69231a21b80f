/** The questions about the health of files, now and if nodes were gone. */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { RiskCounter } from "../../maintenance/health/risk-counter.ts";
import type { ReplicaMaintenance } from "../../maintenance/replica-maintenance.ts";
import { currentHealthView, healthOf } from "../file-health/file-health.ts";
import type { HeldFilesRequest, UnsafeFilesRequest } from "../file-health/types.ts";
import { heldFiles, unsafeFiles } from "../file-health/unsafe-files.ts";
import { verify } from "../file-health/verify.ts";
import { whenReplicated } from "../file-health/when-replicated.ts";
import type { ServiceOptions } from "../options.ts";
import { forecast } from "./forecast.ts";
import { currentQuorums } from "./gather-facts.ts";
import { type WhatIfRequest, whatIf } from "./what-if.ts";

export type HealthOperations = ReturnType<typeof healthOperations>;

export function healthOperations(
  options: ServiceOptions & { readonly throttle: Throttle },
  localReplicas: ReplicaMaintenance,
  riskCounter: RiskCounter,
) {
  return {
    /** The health of a file whose record another operation returned. */
    health: (record: FileRecord) => healthOf(options, record),
    /** Computes the health of many files from the current state of the nodes. */
    healthView: () => currentHealthView(options),
    /**
     * Makes each holder read its whole replica, then returns the file's health and current record.
     * @throws {DepositoError} `file-not-found` if the file was removed in the meantime; the signal's reason
     */
    verify: (record: FileRecord, signal: AbortSignal) => verify(options, localReplicas, record, signal),
    /**
     * Waits until the file has as many replicas as `record` wants, the file changes again, `withinMs` passes, or
     * `signal` aborts. Returns the file's current record.
     */
    whenReplicated: (record: FileRecord, until: { readonly withinMs: number; readonly signal: AbortSignal }) =>
      whenReplicated(options, record, until),
    /** Lists the files that are not safe, for one client or for all. @throws as `Service.list` */
    unsafeFiles: (request: UnsafeFilesRequest) => unsafeFiles(options, riskCounter, request),
    /** Lists the files that block the draining of a node. @throws as `Service.list`, and `node-not-found` */
    heldFiles: (request: HeldFilesRequest) => heldFiles(options, request),
    whatIf: (request: WhatIfRequest) => whatIf(options, riskCounter, request),
    /** Unlike `whatIf`, it counts no files. */
    forecast: (gone: readonly NodeId[]) => forecast({ quorums: currentQuorums(options) }, gone),
  };
}
