import { arrivalAt, refuseArrival } from "../catalog/arrival.ts";
import { hasStoredModel } from "../catalog/level.ts";
import type { FileName } from "../catalog/names.ts";
import { refuseByQuota } from "../catalog/released/decide-deposit.ts";
import { readLevel } from "../catalog/tables.ts";
import type { CompletedUpload, Outcome } from "../catalog/types.ts";
import { actorOf, type Grant } from "./grant.ts";
import type { DepotOptions } from "./options.ts";

interface Announced {
  readonly name: FileName;
  readonly sizeBytes: number;
  readonly completes?: CompletedUpload | undefined;
}

/** What the log would refuse a deposit with because of the quota, so that its bytes need not be sent in vain. */
export function foreseeQuota(
  { replication, clock }: Pick<DepotOptions, "replication" | "clock">,
  grant: Grant,
  { name, sizeBytes, completes }: Announced,
): Outcome | undefined {
  if (grant.client.quotaBytes === undefined) return undefined;
  const { catalog, applied: index } = replication;
  const actor = actorOf(grant);
  const arrival = arrivalAt(catalog, { index, actor }, { clientId: grant.clientId, at: clock.wallMs() }, name);
  const { client, current } = arrival;
  if (!hasStoredModel(readLevel(catalog)))
    return refuseByQuota(client, { sizeBytes, completes, sparesFormer: actor.mayOnlyAdd || undefined }, current);
  // They may be the bytes that the name has, which take no further room.
  if (current?.blob.sizeBytes === sizeBytes) return undefined;
  return refuseArrival(arrival, { sizeBytes, partsBytes: completes?.partsBytes });
}
