/** Changes the settings of the whole store, for an operator. */

import {
  readStoreSettings,
  type StoreSettings,
  type StoreSettingsChange,
} from "../../catalog/tables/store-settings.ts";
import type { ServiceOptions } from "../options.ts";
import { type MembershipContext, memberChangeIdempotency, proposeOnce } from "../request/propose-once.ts";

/**
 * Returns the settings after the change. Omitted ones are kept.
 * @throws {DepositoError} `no-quorum`; the errors of `ClusterKeys.current`
 */
export async function setStoreSettings(
  options: Pick<ServiceOptions, "replication" | "clusterKeys">,
  change: StoreSettingsChange & { readonly isByConfig?: true },
  { key, isAborted }: MembershipContext = {},
): Promise<StoreSettings> {
  const { replication } = options;
  const command = { type: "set-store", ...change } as const;
  await replication.barrier();
  if (change.encryption) options.clusterKeys.current();
  const idempotency = key === undefined ? undefined : memberChangeIdempotency(key, [command]);
  await proposeOnce(replication, command, { isAborted, idempotency }, "operator");
  return readStoreSettings(replication.catalog);
}
