/** The service's part in a backup's protection (`catalog/remotes/protection.ts`). */

import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { refuseIfProtected } from "../../catalog/remotes/protection.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";

/** A command's fields, with the time from which a change waits. @throws {DepositoError} `node-mismatch` */
export function protectionFields(
  { replication, clock }: ServiceOptions,
  isProtected?: boolean,
): { readonly at?: number; readonly isProtected?: boolean } {
  if (hasFeature(readLevel(replication.catalog), "protection"))
    return { at: clock.wallMs(), ...(isProtected !== undefined && { isProtected }) };
  if (isProtected !== true) return {};
  throw new DepositoError(
    "node-mismatch",
    "a protected backup needs cluster level 10: upgrade every node, and then run deposito node raise-level",
  );
}

/** For the requests that delete on a store before the log hears of it. @throws {DepositoError} `precondition-failed` */
export function requireUnprotected(remote: RemoteRecord | undefined): void {
  const refusal = refuseIfProtected(remote);
  if (refusal !== undefined) throw refusalError(refusal);
}
