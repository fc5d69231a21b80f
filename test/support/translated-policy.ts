import type { Rights } from "../../node/catalog/model/rights.ts";
import type { ServiceOptions } from "../../node/service/options.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import { proposeSetting } from "../../node/service/request/propose-once.ts";

/** Stores a policy as release 0.5 did, so that its rights count and its document does not. */
export async function storeTranslatedPolicy(
  replication: ServiceOptions["replication"],
  grant: Grant,
  name: string,
  rights: Rights,
  document = "{}",
): Promise<void> {
  const command = {
    type: "set-policy",
    clientId: grant.clientId,
    policy: name,
    document,
    rights,
    at: 1,
  } as const;
  await proposeSetting(replication, command, {}, grant);
}
