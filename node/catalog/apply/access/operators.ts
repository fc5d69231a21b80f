/**
 * Only an operator may make, change or remove an operator. The log decides this, because a password reset that was
 * checked just before the user's promotion would otherwise take over an operator.
 */

import type { ClientId } from "../../../base/ids.ts";
import type { Command, CommandOf } from "../../commands/command-types.ts";
import { refuse } from "../../model/preconditions.ts";
import type { CatalogView, Outcome } from "../../model/types.ts";
import { type AccessKey, type KeyId, readAccessKey, readRootKey } from "../../tables/access-keys.ts";
import { administers } from "../../tables/key-rights.ts";
import { isOwnPasswordChange } from "./decide-users.ts";

export const operatorsOnly =
  "only root or an administrator may make, change or remove an administrator: sign in as one, not with an access key";

/** Whether the client's administrators are operators. Those of other clients administer only their own client. */
export function hasOperators(view: CatalogView, clientId: ClientId): boolean {
  return readRootKey(view)?.clientId === clientId;
}

export function isOperatorKey(view: CatalogView, key: AccessKey | undefined): boolean {
  return key !== undefined && (key.isRoot ?? (administers(view, key) && hasOperators(view, key.clientId)));
}

/** Set-up jobs list a group's members at every run, so only an administrator who joins, leaves or is demoted counts. */
export function changesAdministrator(
  view: CatalogView,
  command: CommandOf<"add-key" | "edit-user" | "remove-key" | "set-group">,
): boolean {
  if (command.type !== "set-group") {
    const promotes = command.type !== "remove-key" && command.isAdministrator === true;
    return promotes || readAccessKey(view, command.keyId)?.isAdministrator === true;
  }
  if (command.endsPromotions !== undefined) return true;
  const { group, addMembers = [], removeMembers = [] } = command;
  const moves = (keyId: KeyId, joins: boolean) => {
    const user = readAccessKey(view, keyId);
    return user?.isAdministrator === true && (user.groups ?? []).includes(group) !== joins;
  };
  return addMembers.some((keyId) => moves(keyId, true)) || removeMembers.some((keyId) => moves(keyId, false));
}

/** `sender` is undefined for the client's own secret. A command without `provenBy` is the node's own, as in an import. */
export function refuseNonOperator(
  view: CatalogView,
  command: Command,
  sender: AccessKey | undefined,
): Outcome | undefined {
  const { type } = command;
  if (type !== "add-key" && type !== "edit-user" && type !== "remove-key" && type !== "set-group") return undefined;
  if (!changesAdministrator(view, command)) return undefined;
  if (command.provenBy === undefined || !hasOperators(view, command.clientId)) return undefined;
  if (command.type === "edit-user" && sender !== undefined && isOwnPasswordChange(sender, command)) return undefined;
  return isOperatorKey(view, sender) ? undefined : refuse("forbidden", operatorsOnly);
}
