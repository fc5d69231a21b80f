/** Finds the command by which a node without a catalog can tell that a peer's catalog continues its own history. */

import { logIndex } from "../../base/ids.ts";
import { decodeProposal } from "../../catalog/commands/proposal-codec.ts";
import { refuseExpired } from "../../catalog/journal/recent-commands.ts";
import type { LogStore } from "../../storage/types.ts";
import type { KnownCommand } from "./pull-snapshot.ts";

const maxScannedEntries = 256;
const maxScannedBytes = 16 << 20;

/**
 * The last command that the log shows as committed, for a node without a catalog. Undefined if there is no command near
 * the commit index.
 */
export async function lastCommittedCommand(
  log: {
    readonly recovered: Pick<LogStore["recovered"], "base" | "commitIndex">;
    readonly read: LogStore["read"];
  },
  windowEntries: number,
): Promise<KnownCommand | undefined> {
  const { base, commitIndex } = log.recovered;
  const first = logIndex(Math.max(base.index, commitIndex - maxScannedEntries) + 1);
  const entries = first > commitIndex ? [] : await log.read(first, maxScannedBytes);
  const last = entries.findLast(({ kind, index }) => kind === "command" && index <= commitIndex);
  if (last === undefined) return undefined;
  const proposal = decodeProposal(last.data);
  if (refuseExpired(proposal, last.index, windowEntries) !== undefined) return undefined;
  // An earlier duplicate may be the copy that took effect, but no copy can precede the proposal's basis.
  const from = logIndex(proposal.basis + 1);
  return { id: proposal.id, from, through: last.index, windowEntries };
}
