/**
 * Sends the problems and the heartbeat to their targets (decision 69). Sending waits for neither the log nor the disk.
 *
 * Every node observes the problems, and gossips what each target was told. Of the running nodes that know a target, the
 * one that has run longest sends. So a new sender goes on where the last one stopped, and each side of a partition has one.
 */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { backoffMs } from "../../base/flow/backoff.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { TargetState } from "../../storage/notified-file.ts";
import { setStoreSettings } from "../cluster/store-settings.ts";
import { forecastNow } from "../health/forecast.ts";
import { lookEveryMs } from "../health/problem-tracker.ts";
import type { ClusterStatus } from "../health/types.ts";
import { findNews, noObservations, observe } from "./news.ts";
import { changeStoredTargets, heartbeatPause, readStoredTargets } from "./stored-targets.ts";
import { maxTargets, parseTarget, type Target } from "./target.ts";
import type { Notice, NotifierOptions } from "./types.ts";

/** Uptime Kuma expects a beat in every minute by default, and Healthchecks takes at most five. */
const beatEveryMs = 30_000;
/** The least time between two messages, which grows while the target fails. */
const pace = { firstMs: 60_000, maxMs: 15 * 60_000 };

export interface TargetStatus extends Omit<Target, "url"> {
  readonly isByConfig: boolean;
  readonly isPaused: boolean;
  readonly error: string | undefined;
}

export type NotificationOperations = Pick<Notifier, "list" | "add" | "remove" | "test" | "resume" | "report">;

export class Notifier {
  readonly #options: NotifierOptions;
  readonly #byConfig: readonly Target[];
  readonly #states: Map<string, TargetState>;
  /** When this node last learnt of an attempt, in `watchedMs`. Infinite while its own attempt is under way. */
  readonly #triedAtMs = new Map<string, number>();
  #targets: readonly Target[] = [];
  #isUnreadable = false;
  #pausedFor: string | undefined;
  #observations = noObservations;
  #saving: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: NotifierOptions) {
    this.#options = options;
    this.#byConfig = options.notifications?.targets ?? [];
    this.#states = new Map(options.notifications?.file.saved.map((state) => [state.name, state]));
  }

  /** For this node's status. Undefined without targets. */
  report(): NodeStatus["notifications"] {
    if (this.#targets.length === 0 && !this.#isUnreadable) return undefined;
    const targets = this.#targets.map(({ name }) => this.#stateOf(name));
    return { targets, isUnreadable: this.#isUnreadable, pausedFor: this.#pausedFor };
  }

  /** Call it every `lookEveryMs`. @throws {DepositoError} if the catalog is closed */
  async look(status: ClusterStatus, { mayBeCopy }: { readonly mayBeCopy: boolean }): Promise<void> {
    this.#observations = observe(this.#observations, status.problems, lookEveryMs);
    const known = this.#targets;
    await this.#readTargets();
    if (this.#isClosed) return;
    const mayBeat = !mayBeCopy && this.#pausedFor === undefined && forecastNow(status).servesReads;
    const due = this.#targets.filter((target) => {
      const isSender = this.#followPeers(target.name, status);
      // The peers need a moment to report a new target. Until then, each node would take itself for the sender.
      const isKnown = status.nodes.length === 1 || known.some(({ name }) => name === target.name);
      return isSender && isKnown && (mayBeat || target.kind !== "heartbeat");
    });
    this.#save();
    await Promise.all(due.map((target) => this.#tell(target, status.nowMs)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#saving;
  }

  /** Without a majority, it shows this node's own catalog. */
  async list(): Promise<readonly TargetStatus[]> {
    return (await this.#currentTargets()).map((target) => this.#statusOf(target));
  }

  /** Replaces a target that differs only in its password. @throws {DepositoError} `invalid-request` */
  async add(url: string): Promise<TargetStatus> {
    const target = parseTarget(url);
    this.#refuseIfByConfig(target.name);
    const isFirstHeartbeat = target.kind === "heartbeat" && !(await this.#currentTargets()).some(isHeartbeat);
    await changeStoredTargets(this.#options, (before) => {
      const others = before.filter(({ name }) => name !== target.name);
      if (others.length < maxTargets) return [...others, target];
      throw invalid(`a store keeps at most ${maxTargets} targets: remove one with deposito notify rm`);
    });
    if (isFirstHeartbeat && heartbeatPause(this.#options.replication.catalog) === "copy") await this.resume();
    await this.#currentTargets();
    return this.#statusOf(target);
  }

  /** @throws {DepositoError} `invalid-request` */
  async remove(name: string): Promise<void> {
    this.#refuseIfByConfig(name);
    await changeStoredTargets(this.#options, (before) => {
      const target = requireTarget(before, name);
      return before.filter((each) => each !== target);
    });
  }

  /** Sends from this node, and returns the reason if that fails. @throws {DepositoError} `invalid-request` */
  async test(name: string): Promise<string | undefined> {
    const target = requireTarget(await this.#currentTargets(), name);
    if (this.#statusOf(target).isPaused) return "the heartbeat is paused: see deposito status";
    const error = await this.#send(target, { news: undefined, quotesAnswer: true });
    // What the target has missed then follows without the wait for a failing one.
    if (error === undefined && this.#stateOf(name).failure !== undefined) this.#change(name, { failure: undefined });
    return error;
  }

  /** Lets a restored or copied store send the heartbeat. @throws {DepositoError} `invalid-request` */
  async resume(): Promise<void> {
    const { catalog } = this.#options.replication;
    if ((heartbeatPause(catalog) ?? "copy") !== "copy")
      throw invalid(
        "another store owns this one's remote. If that store is gone, run deposito remote set NAME --take-over",
      );
    await setStoreSettings(this.#options, { heartbeatOwner: readMeta(catalog).clusterId });
    await this.#readTargets();
  }

  async #currentTargets(): Promise<readonly Target[]> {
    const { replication } = this.#options;
    if (replication.raft().leader !== undefined) await replication.barrier().catch(asExpectedError);
    await this.#readTargets();
    return this.#targets;
  }

  async #readTargets(): Promise<void> {
    const stored = await readStoredTargets(this.#options).catch((error: unknown) => void asExpectedError(error));
    const byName = new Map([...(stored ?? this.#targets), ...this.#byConfig].map((target) => [target.name, target]));
    this.#isUnreadable = stored === undefined;
    this.#targets = [...byName.values()];
    this.#pausedFor = this.#targets.some(isHeartbeat) ? heartbeatPause(this.#options.replication.catalog) : undefined;
    if (stored !== undefined) for (const name of this.#states.keys()) if (!byName.has(name)) this.#states.delete(name);
  }

  /** Takes over the newest state of the target, and returns whether this node is its sender. */
  #followPeers(name: string, { self, nodes }: ClusterStatus): boolean {
    const senders = [];
    for (const { member, state, status } of nodes) {
      const reported = status?.notifications?.targets.find((each) => each.name === name);
      if (reported !== undefined && reported.version > this.#stateOf(name).version) {
        this.#states.set(name, reported);
        this.#triedAtMs.set(name, Math.max(this.#triedAtMs.get(name) ?? 0, this.#observations.watchedMs));
      }
      if (member.id === self || (state === "up" && reported !== undefined))
        senders.push({ id: member.id, startedAtMs: status?.startedAtMs ?? 0 });
    }
    senders.sort((a, b) => a.startedAtMs - b.startedAtMs);
    return senders[this.#stateOf(name).turn % senders.length]?.id === self;
  }

  async #tell(target: Target, nowMs: number): Promise<void> {
    const { name, host } = target;
    const { told, turn, failure } = this.#stateOf(name);
    const failures = failure?.count ?? 0;
    const waitMs = isHeartbeat(target) ? beatEveryMs : backoffMs(pace, Math.max(1, failures));
    if (this.#observations.watchedMs < (this.#triedAtMs.get(name) ?? -Infinity) + waitMs) return;
    const news = isHeartbeat(target) ? undefined : findNews(this.#observations, { name, told }, nowMs);
    if (news === undefined && !isHeartbeat(target)) return;
    this.#triedAtMs.set(name, Infinity);
    const message = await this.#send(target, { news }).finally(() =>
      this.#triedAtMs.set(name, this.#observations.watchedMs),
    );
    if (message === undefined) return this.#change(name, { told: news?.ifSent ?? [], failure: undefined });
    if (failures === 0) this.#options.logger.warn({ target: name, error: message }, "a notification failed");
    this.#change(name, { told: news?.ifFailed ?? [], turn: turn + 1, failure: { count: failures + 1, host, message } });
  }

  async #send(target: Target, content: Pick<Notice, "news" | "quotesAnswer">): Promise<string | undefined> {
    const { self, replication, notifications } = this.#options;
    if (notifications === undefined) return "this node sends no notifications";
    const member = replication.members().find(({ id }) => id === self);
    return await notifications.send(target, {
      cluster: readMeta(replication.catalog).clusterName,
      machine: member === undefined ? self : machineOf(member),
      isRehearsal: heartbeatPause(replication.catalog) === "rehearsal",
      ...content,
    });
  }

  #change(name: string, change: Partial<TargetState>): void {
    const before = this.#stateOf(name);
    // By the time, so that the later message wins when a partition ends.
    const version = Math.max(before.version + 1, this.#options.clock.wallMs());
    this.#states.set(name, { ...before, ...change, version });
    this.#save();
  }

  #save(): void {
    if (this.#isClosed) return;
    this.#saving ??= this.#options.notifications?.file.save([...this.#states.values()]).then(() => {
      this.#saving = undefined;
    });
  }

  #stateOf(name: string): TargetState {
    return this.#states.get(name) ?? { name, version: 0, turn: 0, told: [] };
  }

  #statusOf({ name, kind, host }: Target): TargetStatus {
    const isByConfig = this.#byConfig.some((each) => each.name === name);
    const isPaused = kind === "heartbeat" && this.#pausedFor !== undefined;
    return { name, kind, host, isByConfig, isPaused, error: this.#stateOf(name).failure?.message };
  }

  #refuseIfByConfig(name: string): void {
    if (this.#byConfig.some((each) => each.name === name))
      throw invalid(`DEPOSITO_NOTIFY names ${name}: change that variable, and restart the server`);
  }
}

function isHeartbeat({ kind }: Target): boolean {
  return kind === "heartbeat";
}

function requireTarget(targets: readonly Target[], name: string): Target {
  const target = targets.find((each) => each.name === name);
  if (target === undefined) throw invalid("no target has that name: see deposito notify ls");
  return target;
}

function invalid(message: string): DepositoError {
  return new DepositoError("invalid-request", message);
}
