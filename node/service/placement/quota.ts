/** Checks the quotas before a deposit's body is sent. The binding check runs when the command is applied. */

import { refuseOverQuota, writeTargetOf } from "../../catalog/apply/prechecks.ts";
import type { CompletedUpload } from "../../catalog/commands/command-types.ts";
import { readFolderRow } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import { bucketOfFile } from "../../catalog/tables/bucket-totals.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";

interface DeclaredFile {
  readonly name: FileName;
  readonly sizeBytes: number;
  readonly completes?: CompletedUpload | undefined;
}

/** The refusal that the log would give because of a quota, or undefined if the deposit fits. */
export function precheckQuota(
  { replication, clock }: Pick<ServiceOptions, "replication" | "clock">,
  grant: Grant,
  { name, sizeBytes, completes }: DeclaredFile,
): Outcome | undefined {
  const { catalog, applied: index } = replication;
  const hasBucketQuota = () =>
    readFolderRow(catalog, grant.clientId, bucketOfFile({ name }))?.settings?.quotaBytes !== undefined;
  if (grant.client.quotaBytes === undefined && !hasBucketQuota()) return undefined;
  const actor = grant.actorFor(name);
  const writeTarget = writeTargetOf(catalog, { index, actor }, { clientId: grant.clientId, at: clock.wallMs() }, name);
  const { current } = writeTarget;
  // With the same size, the bytes may be identical to the current file's, and would then use no extra space.
  if (current !== undefined && sizeOf(current) === sizeBytes) return undefined;
  return refuseOverQuota(catalog, writeTarget, { sizeBytes, completes });
}
