/**
 * The leader's last step in removing a node: it ends the membership once other nodes hold all of the node's replicas
 * and its disk is empty. A lost node's pending deletions are simply dropped; any other node's need a proof from another
 * holder first. It also starts the one removal that no operator asks for: that of a replaced node.
 */
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { isStaying, nodesInTransition } from "../../catalog/placement/members.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { taskOfRow } from "../../catalog/tables/read-rows.ts";
import { noNodeTotals } from "../../catalog/tables/totals.ts";
import type { Replication } from "../../consensus/types.ts";
import { isVoter } from "../../raft/configuration.ts";
import { findReplacements, type ListView } from "../health/listed-members.ts";

export interface MemberRemovalOptions extends ListView {
  readonly cluster: Pick<Replication, "catalog" | "configuration" | "members" | "propose" | "totals">;
  readonly clock: Clock;
  readonly logger: Logger;
}

const logIntervalMs = 10_000;
/** Rows in one command. Removing a row costs each node a few microseconds. */
const pageRows = 256;

export class MemberRemoval {
  readonly #options: MemberRemovalOptions;
  #lastLoggedMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemberRemovalOptions) {
    this.#options = options;
  }

  /** Advances each removal by one step. @throws {DepositoError} from `propose` or the catalog. */
  async step(): Promise<void> {
    for (const member of this.#options.cluster.members()) if (!isStaying(member)) await this.#advance(member);
    await this.#removeReplaced();
  }

  /**
   * A removal cannot be cancelled, and the node's disk may only be unmounted. So it starts once no file has the node as
   * a holder, which an away node remains until the file has all its replicas elsewhere.
   */
  async #removeReplaced(): Promise<void> {
    const { cluster, logger } = this.#options;
    const members = cluster.members();
    const unneeded = findReplacements(members, this.#options).find(({ replaced }) => {
      const { present, missing } = cluster.totals().nodes.get(replaced.id) ?? noNodeTotals;
      return replaced.away && present + missing === 0 && !this.#mayHaveLostFiles(replaced);
    });
    // During another change the command would be refused, and each attempt is an entry in the log.
    if (unneeded === undefined || nodesInTransition(members, cluster.configuration()).length > 0) return;
    const { replaced, successor } = unneeded;
    logger.info({ replaced: replaced.id, successor: successor.id }, "no file depends on a replaced node: removing it");
    await cluster.propose({ type: "remove-member", node: replaced.id, acceptLoss: false });
  }

  /** After a restore, a node may hold the only copy of a blob that none of its rows references. */
  #mayHaveLostFiles(member: MemberRecord): boolean {
    const { cluster } = this.#options;
    return cluster.totals().none > 0 && isRestoredFounder(member, cluster.members());
  }

  /** A leaving node never gains rows, so once the totals show none, none can appear. */
  async #advance(member: MemberRecord): Promise<void> {
    const { cluster } = this.#options;
    const { id: node, membershipEpoch, state } = member;
    const rows = cluster.totals().nodes.get(node);
    if (rows !== undefined) {
      if (state === "lost" && rows.pendingDeletion > 0) await this.#forgetDeletions(member);
      this.#logThrottled(
        { leaving: node, replicas: rows.present + rows.missing + rows.pendingDeletion },
        "a leaving node stays until other nodes have its replicas",
      );
    } else if (this.#isEmpty(member) && !isVoter(cluster.configuration(), node))
      await cluster.propose({ type: "forget-member", node, membershipEpoch });
  }

  async #forgetDeletions({ id: node, membershipEpoch }: MemberRecord): Promise<void> {
    const { cluster } = this.#options;
    const rows = await cluster.catalog.range({ ...taskRange(node, undefined), limit: pageRows });
    const pending = rows.map(taskOfRow).filter(({ state }) => state === "pendingDeletion");
    const blobIds = pending.map(({ blob }) => blob.blobId);
    if (blobIds.length > 0) await cluster.propose({ type: "forget-replicas", node, membershipEpoch, blobIds });
  }

  /**
   * Whether the node's disk can be treated as empty. After a restore, a leaving node may hold the only copy of a blob
   * that none of its rows references, so having no rows is not enough. The leader waits for a node that is starting or
   * has not reported yet. An away node cannot report, so the leader waits for it only after a restore, while files are
   * lost.
   */
  #isEmpty(member: MemberRecord): boolean {
    const { id: node, state, away } = member;
    if (state === "lost") return true;
    const { cluster, gossipOf } = this.#options;
    if (away) {
      if (!this.#mayHaveLostFiles(member)) return true;
      this.#logThrottled(
        { leaving: node, lost: cluster.totals().none },
        "an unreachable leaving node stays: after the restore it may hold the only copy of lost files",
      );
      return false;
    }
    const peer = gossipOf(node);
    const { files, isCounted = true } = peer?.status ?? { files: undefined };
    if (peer?.alive === true && files === 0 && isCounted) return true;
    this.#logThrottled({ leaving: node, files, isCounted }, "a leaving node stays until its disk is known to be empty");
    return false;
  }

  #logThrottled(fields: object, message: string): void {
    const { clock, logger } = this.#options;
    if (clock.monotonicMs() - this.#lastLoggedMs < logIntervalMs) return;
    this.#lastLoggedMs = clock.monotonicMs();
    logger.info(fields, message);
  }
}

/** Whether the member founded the cluster from a backup. Such founders share one epoch: the backup's last log index. */
function isRestoredFounder({ id, membershipEpoch }: MemberRecord, members: readonly MemberRecord[]): boolean {
  return membershipEpoch > 1 && members.some((other) => other.id !== id && other.membershipEpoch === membershipEpoch);
}
