/**
 * The rules of `apply/` that a proposer may ask in advance: to refuse a request before it copies bytes, or to choose a
 * command that will be accepted. The linter keeps all other rules private to the catalog.
 *
 * Nothing here writes. An answer holds only for the rows that it was given, and other commands may be applied before
 * the proposer's. Only the outcome of the applied command counts.
 */

export { refuseRootClient } from "./access/decide-client.ts";
export { hasLapsed } from "./access/decide-people.ts";
export { refusePolicyRemoval } from "./access/decide-users.ts";
export { countedBytesOf, leftBytesOf, refuseOverLinkLimit } from "./access/folder-links.ts";
export { changesAdministrator, hasOperators, isOperatorKey, operatorsOnly } from "./access/operators.ts";
export { readReplacedRootKeys } from "./access/replaced-root-keys.ts";
export { actorFor, onlyAdding } from "./access/resolve-actor.ts";
export { canBeParent, madeLike } from "./access/service-accounts.ts";
export { refuseUncheckedRemote } from "./decide-backups.ts";
export { refuseByNewName, refuseMove } from "./decide-edit.ts";
export { copiesToEncrypt, refuseLeavingRemote, refuseWeakerCopies } from "./decide-encrypt.ts";
export { refuseInvitation } from "./decide-invitations.ts";
export { refuseRemoval } from "./decide-members.ts";
export { wantedReplicaCount } from "./decide-raise-counts.ts";
export { isEvictable, refuseWeakening } from "./destruction-guards.ts";
export {
  initialReplicaCount,
  keepsCountOnMove,
  refuseLossyRevert,
  type WriteTarget,
  writeTargetOf,
} from "./make-current.ts";
export { bucketGrowthOf, refuseOverQuota } from "./quota.ts";
