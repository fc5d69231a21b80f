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

/** Each change rewrites the name's row. */
const maxSharedLocks = 64;

/** Takes a lock, or renews the one with the same token. `decide` cannot scan, so the proposer looks inside a folder. */
export function decideLockName(draft: Draft, { clientId, name, lock, at }: CommandOf<"lock-name">): Outcome {
  const others = readDavLocks(draft, clientId, name, at).filter(({ token }) => token !== lock.token);
  const refusal = refuseConflict(lock, locksOver(draft, clientId, name, at));
  if (refusal !== undefined) return refusal;
  if (others.length >= maxSharedLocks)
    return refuse("locked", `${maxSharedLocks} programs share a lock on this already`);
  draft.write(davLocksKey(clientId, name), encodeDavLocks([...others, lock]));
  return { type: "done" };
}

/** Also drops the name's expired locks. */
export function decideUnlockName(draft: Draft, { clientId, name, tokens, at }: CommandOf<"unlock-name">): Outcome {
  const kept = readDavLocks(draft, clientId, name, at).filter(({ token }) => !tokens.includes(token));
  draft.write(davLocksKey(clientId, name), encodeDavLocks(kept));
  return { type: "done" };
}

/** Checked in the log's order, because somebody may take a lock while another's upload is still arriving. */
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
