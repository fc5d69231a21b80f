import { refuseOverLegacyQuota } from "../../catalog/apply/legacy/decide-deposit.ts";
import { refuseOverQuota, writeTargetOf } from "../../catalog/apply/make-current.ts";
import type { CompletedUpload } from "../../catalog/commands/command-types.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { actorOf, type Grant } from "../request/grant.ts";

interface DeclaredFile {
  readonly name: FileName;
  readonly sizeBytes: number;
  readonly completes?: CompletedUpload | undefined;
}

/** What the log would refuse a deposit with because of the quota, so that its bytes need not be sent in vain. */
export function precheckQuota(
  { replication, clock }: Pick<ServiceOptions, "replication" | "clock">,
  grant: Grant,
  { name, sizeBytes, completes }: DeclaredFile,
): Outcome | undefined {
  if (grant.client.quotaBytes === undefined) return undefined;
  const { catalog, applied: index } = replication;
  const actor = actorOf(grant);
  const arrival = writeTargetOf(catalog, { index, actor }, { clientId: grant.clientId, at: clock.wallMs() }, name);
  const { client, current } = arrival;
  if (!hasFolderAndVersionRows(readLevel(catalog)))
    return refuseOverLegacyQuota(
      client,
      { sizeBytes, completes, sparesFormer: actor.mayOnlyAdd || undefined },
      current,
    );
  // They may be the bytes that the name has, which take no further room.
  if (current?.blob.sizeBytes === sizeBytes) return undefined;
  return refuseOverQuota(arrival, { sizeBytes, partsBytes: completes?.partsBytes });
}
