/** The error with which a node exits when its data directory cannot stand for its member. The finding is then stored. */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Outdated } from "../../storage/log/hard-state-slot.ts";

const findings: Readonly<Record<Outdated, string>> = {
  clone: "is a copy of a node that runs elsewhere",
  older: "is an older copy: the cluster has seen later activity from this node",
  needed:
    "is an older copy: another node holds changes that it lacks, and the cluster has no majority without it. If clients " +
    "have written since it was rolled back, keep a copy of it",
  forked:
    "holds changes that the cluster has lost, because most voters were started on older copies. The cluster has made " +
    "more changes since, which a restore from this directory would lose",
  beside:
    "holds a second store, restored or new, beside a cluster that is still running. That cluster has the newest files " +
    "and keys, and needs no restore",
  former:
    "belongs to a store that has been replaced: a store that was restored from it runs on another of its machines. " +
    "Files that were only on this disk, and changes that the backup lacked, are missing there",
  succeeded: "belongs to a store whose standby has taken over. Nothing here was deleted",
};

/** The advice after a take-over, for the directory `root`. */
export function exportAdvice(root: string): string {
  return (
    `To save its files, run \`deposito export ${root} --to FOLDER\`. The take-over has printed a --changed-since that ` +
    "skips most of those that the successor has. To keep this store beside the other, start it with --separate. See docs/how-to/standby.md"
  );
}

/** Whether the finding is about another store, which an operator may choose to keep beside this one. */
export function isAboutAnotherStore(reason: Outdated): boolean {
  return reason === "beside" || reason === "former" || reason === "succeeded";
}

export const restoreAdvice = 'follow "Restore the cluster" in docs/how-to/recovery.md';

export class OutdatedDirectoryError extends DepositoError {
  readonly reason: Outdated;
  /** The message without its advice, which is for a node with a configuration file. */
  readonly finding: string;

  constructor(node: NodeId, reason: Outdated) {
    const finding = `the data directory of node ${node} ${findings[reason]}`;
    super("data-directory-foreign", `${finding}. ${adviceFor(node, reason)}`);
    this.reason = reason;
    this.finding = finding;
  }
}

function adviceFor(node: NodeId, reason: Outdated): string {
  const rejoin = `run deposito node remove ${node} --wait, start the node with an empty directory, and run deposito node add`;
  switch (reason) {
    case "clone":
      return "To add a node, give it another id and an empty directory";
    case "older":
      return `Put the newest directory back. If it is gone, ${rejoin}. If the cluster has no majority, ${restoreAdvice}`;
    case "needed":
      return `Put the newest directory back. If it is gone, ${restoreAdvice}`;
    case "forked":
      return `To give up the lost changes, ${rejoin}`;
    case "beside":
      return `To keep both, start this node with --separate. To return it to that cluster, ${rejoin}`;
    case "succeeded":
      return exportAdvice("DIR");
    case "former":
      return "Keep this directory until deposito status --check passes there. To copy files out, or to keep this store instead, start this node with --separate. To join that store afterwards, start it with an empty directory, and run deposito node add";
  }
}
