/** Refuses an operator's request while the catalog says that another cluster uses a remote or a mirror. */

import { DepositoError } from "../../base/errors.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";

function refusal(cause: string, name: string): DepositoError {
  const step = `if that one is gone for good, first run deposito remote set ${name} --take-over`;
  return new DepositoError("precondition-failed", `${cause}: ${step}`);
}

/**
 * Refuses if another cluster owns the store: this cluster was restored read-only, or its last check found another
 * owner.
 */
export function requireOwned({ name, isReadOnly, isForeign }: RemoteRecord): void {
  if (isReadOnly || isForeign) throw refusal(`another cluster owns ${name}`, name);
}

/**
 * Like `requireOwned`, but also refuses if this cluster owns the store and a copy of the cluster has left an objection
 * there, which says that the copy uses the store too.
 */
export function requireUncontested(record: RemoteRecord): void {
  const { name, contestedAt } = record;
  requireOwned(record);
  if (contestedAt !== undefined) throw refusal(`a copy or the original of this cluster uses ${name} too`, name);
}
