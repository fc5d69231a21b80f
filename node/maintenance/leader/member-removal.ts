/**
 * The end of a removal: once other nodes have all that a leaving node has, and its disk is empty, its membership ends.
 * What it was to delete is forgotten where its loss was accepted; else it goes once another holder has proved its own.
 */
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { isStaying } from "../../catalog/placement/members.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { taskOfRow } from "../../catalog/tables/read-rows.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { isVoter } from "../../raft/configuration.ts";

export interface MemberRemovalOptions {
  readonly cluster: Pick<Replication, "catalog" | "configuration" | "members" | "propose" | "totals">;
  readonly gossipOf: Gossip["of"];
  readonly clock: Clock;
  readonly logger: Logger;
}

const logIntervalMs = 10_000;
/** Rows in one command: to remove one costs a node some microseconds. */
const pageRows = 256;

export class MemberRemoval {
  readonly #options: MemberRemovalOptions;
  #lastLoggedMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemberRemovalOptions) {
    this.#options = options;
  }

  /** Brings each removal nearer to its end. @throws {DepositoError} what `propose` and the catalog throw. */
  async step(): Promise<void> {
    for (const member of this.#options.cluster.members()) if (!isStaying(member)) await this.#advance(member);
  }

  /** Rows of a leaving node only ever go, so none seen is none left. */
  async #advance(member: MemberRecord): Promise<void> {
    const { cluster } = this.#options;
    const { id: node, life, state } = member;
    const rows = cluster.totals().nodes.get(node);
    if (rows !== undefined) {
      if (state === "lost" && rows.doomed > 0) await this.#forgetDeletions(member);
      this.#logThrottled(
        { leaving: node, replicas: rows.present + rows.missing + rows.doomed },
        "a leaving node stays until other nodes have its replicas",
      );
    } else if (this.#isEmpty(member) && !isVoter(cluster.configuration(), node))
      await cluster.propose({ type: "forget-member", node, life });
  }

  async #forgetDeletions({ id: node, life }: MemberRecord): Promise<void> {
    const { cluster } = this.#options;
    const rows = await cluster.catalog.range({ ...taskRange(node, undefined), limit: pageRows });
    const pending = rows.map(taskOfRow).filter(({ state }) => state === "doomed");
    const blobIds = pending.map(({ blob }) => blob.blobId);
    if (blobIds.length > 0) await cluster.propose({ type: "forget-replicas", node, life, blobIds });
  }

  /**
   * After a restore a leaving node may have the only copy of bytes that none of its rows names, so its disk must be empty, too. One that is
   * starting, or that a new leader has not heard of, is waited for; one that is away says no more, so it is waited for while files are lost.
   */
  #isEmpty(member: MemberRecord): boolean {
    const { id: node, state, away } = member;
    if (state === "lost") return true;
    const { cluster, gossipOf } = this.#options;
    if (away) {
      const { none: lost } = cluster.totals();
      if (lost === 0 || !isRestoredFounder(member, cluster.members())) return true;
      this.#logThrottled(
        { leaving: node, lost },
        "a silent leaving node stays: since the restore it may be the only one that has lost files",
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

/** Whether the group was founded on a backup, and this member with it: such founders share the entry that the backup ends with. */
function isRestoredFounder({ id, life }: MemberRecord, members: readonly MemberRecord[]): boolean {
  return life > 1 && members.some((other) => other.id !== id && other.life === life);
}
