/** Decides the commands that take and release WebDAV's locks, and holds back the writes that lack a lock's token. */

import type { CommandOf, FileCommand } from "../commands/command-types.ts";
import { expiryTime } from "../model/locks.ts";
import { refuse } from "../model/preconditions.ts";
import type { CatalogView, Outcome } from "../model/types.ts";
import type { AccessKey } from "../tables/access-keys.ts";
import type { Draft } from "../tables/draft.ts";
import { davLocksKey } from "../tables/keys.ts";
import { readFile } from "../tables/read-rows.ts";
import { encodeDavLocks, locksOver, readDavLocks, refuseConflict, refuseLockedName } from "./dav-locks.ts";

/** The most locks that one name can have. Each change rewrites the row that holds them all. */
const maxSharedLocks = 64;

/**
 * Takes a lock, or renews the one with the same token. Conflicts with locks inside a folder are not found here, because
 * `decide` cannot scan. The node that proposes a deep lock looks for those afterwards.
 */
export function decideLockName(draft: Draft, { clientId, name, lock, at }: CommandOf<"lock-name">): Outcome {
  const others = readDavLocks(draft, clientId, name, at).filter(({ token }) => token !== lock.token);
  const refusal = refuseConflict(lock, locksOver(draft, clientId, name, at));
  if (refusal !== undefined) return refusal;
  if (others.length >= maxSharedLocks)
    return refuse("locked", `${maxSharedLocks} programs share a lock on this already`);
  draft.write(davLocksKey(clientId, name), encodeDavLocks([...others, lock]));
  return { type: "done" };
}

/** Releases the locks with these tokens, and drops the name's expired locks. */
export function decideUnlockName(draft: Draft, { clientId, name, tokens, at }: CommandOf<"unlock-name">): Outcome {
  const kept = readDavLocks(draft, clientId, name, at).filter(({ token }) => !tokens.includes(token));
  draft.write(davLocksKey(clientId, name), encodeDavLocks(kept));
  return { type: "done" };
}

/**
 * Refuses a WebDAV write that lacks the token of a lock on its name. The check runs when the command is applied,
 * because somebody may take a lock while another's upload is still arriving.
 */
export function refuseByDavLocks(
  view: CatalogView,
  key: AccessKey | undefined,
  command: FileCommand,
): Outcome | undefined {
  if (command.type === "restore" || command.type === "remove-entry" || command.lockTokens === undefined)
    return undefined;
  const { clientId, name } = command;
  const claim = { clientId, holder: key?.keyId ?? clientId, tokens: command.lockTokens, at: expiryTime(command) };
  if (command.type === "remove") return refuseLockedName(view, claim, name, true);
  const written = (command.type === "edit" ? command.newName : undefined) ?? name;
  return (
    (written !== name ? refuseLockedName(view, claim, name, true) : undefined) ??
    refuseLockedName(view, claim, written, readFile(view, clientId, written) === undefined)
  );
}
