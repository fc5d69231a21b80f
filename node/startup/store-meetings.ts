/**
 * Both ends of `peers/invitations/member-notice.ts`. Whoever answers at a member's address and does not accept this node
 * may be blank, restored or rolled back, or this node may be. `compareStores` decides, and this file acts on it.
 */

import { formatAddress } from "../base/addresses.ts";
import { asExpectedError, DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import type { Address, MemberInfo, MemberRecord } from "../catalog/model/types.ts";
import { hasSeveralMachines, machineOf } from "../catalog/placement/machines.ts";
import { readRootKey } from "../catalog/tables/access-keys.ts";
import { readLineage } from "../catalog/tables/lineage.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import {
  compareStores,
  descendsFrom,
  isOriginal,
  isSameStore,
  type Meeting,
  needsBarrier,
} from "../consensus/membership/succession.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import type { Gossip } from "../consensus/types.ts";
import type { Guest } from "../peers/invitations/guest-messages.ts";
import {
  type MemberNotice,
  noticeKeyOfRoot,
  noticeKeyOfSecret,
  receiveNotice,
  type Standing,
  sendNotice,
} from "../peers/invitations/member-notice.ts";
import type { NodeAlert } from "../peers/streams/node-alert.ts";
import { isQuorum } from "../raft/quorum.ts";
import type { NodeContext } from "./node-context.ts";
import { RootKeyNotices } from "./root-key-notices.ts";

/**
 * A node that misses a member calls it twice a second, and a notice with the root key takes two calls. Ticks are counted,
 * so that a pause of this process does not use up the wait.
 */
const listenTicks = 100;
const tickMs = 20;
/** How long a meeting is reported. A rival that still runs is met again well before that. */
const alertMs = 10_000;
const manual = 'See "Two stores meet" in docs/how-to/recovery.md';

export class FormerMemberError extends DepositoError {
  readonly notice: Pick<MemberNotice, "cluster" | "node" | "hasMajority">;

  constructor({ cluster, node, hasMajority }: MemberNotice) {
    super("data-directory-foreign", `the cluster ${cluster} expects its node ${node} at this address`);
    this.notice = { cluster, node, hasMajority };
  }
}

interface Parts {
  readonly replicated: ReplicatedCatalog;
  readonly gossipOf: Gossip["of"];
  readonly self: MemberInfo;
  /** Whether this is the first start after a restore. */
  readonly isRestored: boolean;
}

export class StoreMeetings {
  readonly #context: NodeContext;
  readonly #replicated: ReplicatedCatalog;
  readonly #gossipOf: Gossip["of"];
  readonly #self: MemberInfo;
  readonly #isRestored: boolean;
  readonly #rootKeyNotices: RootKeyNotices;
  readonly #inFlight = new Set<NodeId>();
  #hasServed = false;
  /** Keeps the node `starting` for the next meeting, in case the barrier fails that would show whether it must stop. */
  #inDoubtUntilMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;
  #hasWarnedOfOriginal = false;
  #quietTicks = 0;
  #rival: { readonly alert: NodeAlert; readonly isSameStore: boolean; readonly atMs: number } | undefined;

  constructor(context: NodeContext, { replicated, gossipOf, self, isRestored }: Parts) {
    this.#context = context;
    this.#gossipOf = gossipOf;
    this.#replicated = replicated;
    this.#self = self;
    this.#isRestored = isRestored;
    this.#rootKeyNotices = new RootKeyNotices(context, () => readRootKey(replicated.catalog));
    context.resources.defer(() => void (this.#isClosed = true));
  }

  /** What the operator must do about a rival; undefined if none has been met lately. */
  get alert(): NodeAlert | undefined {
    const rival = this.#rival;
    return rival && this.#context.environment.clock.monotonicMs() - rival.atMs < alertMs ? rival.alert : undefined;
  }

  /**
   * Gives the nodes that may be calling this one the time to reach it before it serves. A restored store knows nothing of
   * them, and neither does a lone machine that was rolled back. That would slow every start, so it waits only if asked to.
   */
  async listen(pause: (ms: number) => Promise<void>): Promise<void> {
    const { succession, stop } = this.#context;
    const isLone = succession?.isExisting === true && !hasSeveralMachines(this.#replicated.members());
    if (!(this.#isRestored || isLone) || succession?.isSeparate === true) return;
    const leftOut = this.#replicated.members().filter(({ state }) => this.#isRestored && state === "lost");
    for (const member of leftOut) void this.#guarded(() => this.#call(member, member.peer));
    // For the read barrier. Maintenance, which takes over the remotes, starts later.
    this.#replicated.start();
    while (this.#quietTicks++ < listenTicks && !stop.aborted) await pause(tickMs);
  }

  /** Call it when the ports have opened. */
  noteServing(): void {
    void this.#replicated.caughtUp.then(() => (this.#hasServed = true));
  }

  /** Call it whenever something that does not accept this node has answered at a member's address. */
  call(node: NodeId, address: Address): void {
    const member = this.#replicated.members().find(({ id }) => id === node);
    if (member === undefined || member.state === "lost" || this.#inFlight.has(node)) return;
    this.#inFlight.add(node);
    void this.#guarded(() => this.#call(member, address)).finally(() => this.#inFlight.delete(node));
  }

  /** The peer port's lookup of a notice's key. */
  findCaller(identity: string): Guest | undefined {
    if (this.#isClosed) return undefined;
    const { secret, otherSecret = secret } = this.#context.config;
    const isNew = this.#isRestored || this.#isBlank;
    const key =
      [secret, otherSecret].map(noticeKeyOfSecret).find((each) => each.identity === identity) ??
      (isNew ? this.#rootKeyNotices.find(identity) : undefined);
    return key && { psk: key.psk, serve: (socket) => this.#guarded(() => this.#answer(socket)) };
  }

  async #call(member: MemberRecord, address: Address): Promise<void> {
    const { config, environment } = this.#context;
    const members = this.#replicated.members();
    const isElsewhere = (voter: NodeId) =>
      members.some((each) => each.id === voter && machineOf(each) !== machineOf(member));
    const mine = this.#standing();
    const notice: MemberNotice = {
      cluster: config.cluster,
      node: member.id,
      hasMajority: isQuorum(this.#replicated.configuration(), isElsewhere),
      incarnation: member.incarnation,
      standing: mine,
      isLost: member.state === "lost",
    };
    const rootKey = readRootKey(this.#replicated.catalog);
    const theirs = await sendNotice(address, noticeKeyOfSecret(config.secret), notice, environment.clock).catch(
      (error: unknown) =>
        rootKey === undefined
          ? Promise.reject(error)
          : sendNotice(address, noticeKeyOfRoot(rootKey), notice, environment.clock),
    );
    if (theirs === undefined) return;
    const meeting = { mine, theirs, role: "caller" } as const;
    if (!notice.isLost || this.#mustYieldElsewhere(meeting, address)) await this.#decide(meeting, notice);
  }

  /** A store that was restored at another address takes no member's place, and is often a rehearsal. */
  #mustYieldElsewhere({ mine, theirs }: Meeting, address: Address): boolean {
    const { succession, logger } = this.#context;
    if (mine.origin !== "restored" || theirs.state !== "working" || !descendsFrom(mine, theirs)) return false;
    if (!this.#hasWarnedOfOriginal)
      logger.warn(
        `the store that this one was restored from is still running at ${formatAddress(address)}. The two share no changes`,
      );
    this.#hasWarnedOfOriginal = true;
    return succession?.isExisting === true;
  }

  async #answer(socket: Parameters<Guest["serve"]>[0]): Promise<void> {
    const { environment } = this.#context;
    const mine = this.#standing();
    const notice = await receiveNotice(socket, mine, environment.clock);
    if (notice === undefined || notice.isLost === true) return;
    const role = notice.incarnation === this.#self.incarnation ? "member" : "stranger";
    await this.#decide({ mine, theirs: notice.standing, role }, notice);
  }

  async #decide(exchanged: Meeting, notice: MemberNotice): Promise<void> {
    const { fatal, environment } = this.#context;
    const isSame = isSameStore(exchanged.mine, exchanged.theirs);
    const isUncertain = needsBarrier(exchanged);
    if (isUncertain && !isSame && exchanged.mine.hasSpreadVoters)
      this.#inDoubtUntilMs = environment.clock.monotonicMs() + alertMs;
    if (isUncertain) await this.#replicated.barrier();
    if (this.#isClosed) return;
    // The answer may have come late, after this store has begun to serve.
    const meeting = { ...exchanged, mine: { ...this.#standing(), state: exchanged.mine.state } };
    if (meeting.mine.origin !== exchanged.mine.origin) return;
    const succession = compareStores(meeting);
    if (succession === "rivals") this.#noteRival(meeting, notice);
    if (succession !== "superseded") return;
    const { id } = this.#self;
    if (isSame) fatal(new OutdatedDirectoryError(id, notice.hasMajority ? "older" : "needed"));
    else if (isOriginal(meeting)) fatal(new OutdatedDirectoryError(id, "former"));
    else if (meeting.mine.origin === "blank") fatal(new FormerMemberError(notice));
    else fatal(new OutdatedDirectoryError(id, "beside"));
  }

  #noteRival({ mine, theirs, role }: Meeting, { node, cluster }: MemberNotice): void {
    const { environment, logger, late } = this.#context;
    const place =
      role === "caller"
        ? `another store answers at the address of node ${node}`
        : `another store, ${cluster}, expects its node ${node} at the address of node ${this.#self.id}`;
    const message = `${place}, and the two share no new changes. Stop the one that you do not want. ${manual}`;
    const alert = { code: "rival-store", node: role === "caller" ? node : this.#self.id, message } as const;
    if (this.alert === undefined) logger.error(message);
    const atMs = environment.clock.monotonicMs();
    // Only a node that has the proof itself passes it on. Otherwise two nodes would keep each other's alert alive.
    this.#rival = { alert, isSameStore: role === "caller" && isSameStore(mine, theirs), atMs };
    if (mine.origin !== "restored" || theirs.isSeparate) return;
    this.#quietTicks = 0;
    late.waitReason = message;
  }

  #standing(): Standing {
    const { catalog, meta } = this.#replicated;
    const lineage = readLineage(catalog, meta);
    const isInDoubt = this.#context.environment.clock.monotonicMs() < this.#inDoubtUntilMs;
    const { voters } = this.#replicated.configuration();
    const [own, parent = own] = lineage;
    const isUnused = this.#isRestored && !this.#hasServed && own.changes === parent.changes;
    // Not readiness, which outlasts a lost leader by some seconds.
    const { leader } = this.#replicated.raft();
    const state = leader !== undefined && this.#gossipOf(leader)?.alive === true ? "working" : "stalled";
    return {
      lineage,
      applied: meta.applied.index,
      state: this.#hasServed && !isInDoubt ? state : "starting",
      origin: isUnused ? "restored" : this.#isBlank ? "blank" : undefined,
      hasSpreadVoters: hasSeveralMachines(this.#replicated.members().filter(({ id }) => voters.includes(id))),
      isSeparate: this.#context.succession?.isSeparate === true,
      hasRival: this.alert !== undefined && this.#rival?.isSameStore === true,
    };
  }

  /** Nobody invites a second machine to a store by accident. */
  get #isBlank(): boolean {
    return this.#context.succession?.isNewlyFounded === true && !hasSeveralMachines(this.#replicated.members());
  }

  /** A meeting that fails is repeated, because the member is still missing. */
  async #guarded(work: () => Promise<void>): Promise<void> {
    if (!this.#isClosed) await work().catch(asExpectedError).catch(this.#context.fatal);
  }
}
