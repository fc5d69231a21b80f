/** The service's part in a backup's protection (`catalog/remotes/protection.ts`). */

import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { readProtected, refuseIfProtected } from "../../catalog/remotes/protection.ts";
import type { ServiceOptions } from "../options.ts";
import type { MembershipContext } from "../request/propose-once.ts";

/** A command's fields, with the time from which a change waits. */
export function protectionFields(
  { clock }: ServiceOptions,
  isProtected?: boolean,
): { readonly at: number; readonly isProtected?: boolean } {
  return { at: clock.wallMs(), ...(isProtected !== undefined && { isProtected }) };
}

/** For the requests that delete on a store before the log hears of it. @throws {DepositoError} `precondition-failed` */
export function requireUnprotected(remote: RemoteRecord | undefined): void {
  const refusal = refuseIfProtected(remote);
  if (refusal !== undefined) throw refusalError(refusal);
}

/**
 * For the requests that would lead round the protection: to a recovery key or the cluster's secret, which open the keys
 * of all stores, or to the deletion of points that the log does not list. Programs have passwords, but not the token.
 * Call it after a read barrier.
 * @throws {DepositoError} `forbidden`
 */
export function requireTokenIfProtected(
  { replication }: Pick<ServiceOptions, "replication">,
  { isByPassword }: MembershipContext,
  action: string,
): void {
  const name = readProtected(replication.catalog)?.name;
  if (isByPassword && name !== undefined)
    throw new DepositoError(
      "forbidden",
      `${name} is protected, so ${action} needs the admin token: run deposito login --operator, or sign in to the console with the token. It is DEPOSITO_ADMIN_TOKEN in the server's environment, or else in its .deposito/secrets.env`,
    );
}
