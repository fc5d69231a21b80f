import { refuseOverQuota, writeTargetOf } from "../catalog/arrival.ts";
import { hasFolderAndVersionRows } from "../catalog/level.ts";
import type { FileName } from "../catalog/names.ts";
import { refuseOverLegacyQuota } from "../catalog/released/decide-deposit.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CompletedUpload, Outcome } from "../catalog/types.ts";
import { actorOf, type Grant } from "./grant.ts";
import type { ServiceOptions } from "./options.ts";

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
