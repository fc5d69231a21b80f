/** Checks the requests that make a backup a standby, and those that start and cancel a hand-over. */

import { DepositoError } from "../../base/errors.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { backupEveryMs, isStandby } from "../../catalog/remotes/standby.ts";
import { hasSuccessor } from "../../maintenance/remote/find-successor.ts";
import { isFolder } from "../../remote/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { RemoteChange } from "./types.ts";

export const successorTimeoutMs = 5000;

/** @throws {DepositoError} `remote-unusable` */
export function requireStandbyFit(remote: Pick<RemoteRecord, "url" | "isBackup" | "isOnOwnMachine">): void {
  if (remote.isBackup !== true || isFolder(remote) || remote.isOnOwnMachine)
    throw new DepositoError(
      "remote-unusable",
      "a standby is a backup on another machine: run deposito lend there, and add the line that it prints with --standby",
    );
}

/** The fields of `set-remote` for the request. @throws {DepositoError} `precondition-failed`; as `requireStandbyFit` */
export async function standbyFields(
  options: ServiceOptions,
  before: RemoteRecord,
  change: RemoteChange,
): Promise<Pick<CommandOf<"set-remote">, "standby" | "settings">> {
  const { isStandby: wanted, isHandingOver, settings } = change;
  const refusal = (cause: string) => new DepositoError("precondition-failed", cause);
  if (isHandingOver !== undefined && !isStandby(before))
    throw refusal(`${before.name} is no standby: first run deposito remote set ${before.name} --standby`);
  // The switch would end the hand-over, and the server would take changes that its successor lacks.
  const promoted = before.mirrors?.find(({ promotion }) => promotion !== undefined)?.name;
  if (isHandingOver === true && promoted !== undefined)
    throw refusal(`${promoted} is being promoted: wait for that, or run deposito remote promote ${promoted} --cancel`);
  if ((isHandingOver ?? wanted) === false && (await hasSuccessor(options, successorTimeoutMs)))
    throw refusal(`${before.name} has taken over already, so this server must take no more changes`);
  if (isHandingOver !== undefined) return { standby: isHandingOver ? "handing-over" : "following", settings };
  if (wanted === undefined || wanted === (before.standby !== undefined)) return { settings };
  if (wanted) requireStandbyFit({ ...before, ...change.address });
  const interval = { backupEveryMs: wanted ? backupEveryMs.standby : backupEveryMs.ordinary };
  return { standby: wanted ? "following" : "none", settings: { ...interval, ...settings } };
}
