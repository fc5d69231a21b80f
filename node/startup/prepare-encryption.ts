/** The startup step that gives the cluster its encryption key, and applies `autoEncryption`. */

import { DepositoError } from "../base/errors.ts";
import type { Job } from "../base/flow/job.ts";
import { isStaying } from "../catalog/placement/members.ts";
import { readStoreSettings } from "../catalog/tables/store-settings.ts";
import type { Gossip, Replication } from "../consensus/types.ts";
import { Keyring } from "../encryption/cluster-keys.ts";
import {
  type AdoptionOptions,
  adoptOperatorKey,
  keyedStandIns,
  needsAdoption,
  waitsForFirstKey,
} from "../service/cluster/encryption-keys.ts";
import { keyTrouble, ownKeyNeed } from "../service/cluster/key-trouble.ts";
import { setStoreSettings } from "../service/cluster/store-settings.ts";
import type { Service } from "../service/service.ts";
import type { NodeContext } from "./node-context.ts";

const checkMs = 1000;
/** Nothing can be proposed during an attempt. */
const handOverEveryMs = 10_000;

export class EncryptionSetup {
  readonly keyring: Keyring;
  readonly #context: NodeContext;
  readonly #options: AdoptionOptions;
  /** The setting is made once per start, so that an operator can change it afterwards. */
  #wantsSetting: boolean;
  #nextHandOverMs = Number.NEGATIVE_INFINITY;
  /** See `NodeStatus.trouble`. Stored, because it is read from the gossip and is also a part of it. */
  trouble: string | undefined;

  constructor(context: NodeContext, replication: Replication, gossip: Gossip) {
    const { config, environment, operatorKeys } = context;
    const options = { replication, gossip, random: environment.random, operatorKey: operatorKeys[0], operatorKeys };
    this.keyring = new Keyring(
      () => replication.catalog,
      operatorKeys,
      () => keyTrouble(options),
    );
    this.#context = context;
    this.#options = { ...options, keyring: this.keyring };
    this.#wantsSetting = config.autoEncryption === true;
  }

  /** Whether a request might be refused, or a file stay plain, unless `applyFirst` runs before it. */
  get isDue(): boolean {
    return needsAdoption(this.#options) || this.#lacksSetting();
  }

  /**
   * What the probes report. A node that lacks the key steps back while another has it, which also stops a rolling update.
   * If none has it, they all stay ready, so that the operator can reach one and start over.
   */
  readiness(service: Pick<Service, "forecast">): ReturnType<Replication["readiness"]> {
    const { replication } = this.#options;
    const readiness = replication.readiness();
    const trouble = this.#lacksKey() ? keyTrouble(this.#options) : undefined;
    if (trouble === undefined) return readiness;
    const leaving = replication.members().flatMap((member) => (isStaying(member) ? [] : member.id));
    const { hasKey } = service.forecast([this.#context.nodeId, ...leaving]);
    return hasKey ? { ready: false, reasons: [...readiness.reasons, trouble] } : readiness;
  }

  /** @throws {DepositoError} `no-quorum`, `node-busy` */
  async applyFirst(): Promise<void> {
    const { replication, gossip } = this.#options;
    await this.#apply();
    // An obstacle is only believed once each member has been heard or is silent.
    const isUnheard = replication.members().some(({ id }) => gossip.of(id) === undefined && !gossip.isSilent(id));
    if (needsAdoption(this.#options) && (isUnheard || !waitsForFirstKey(this.#options)))
      throw new DepositoError("node-busy", "waiting to hear which encryption keys the other nodes have");
  }

  /** Logs a missing or wrong key, and goes on applying, because the level, the row and the peers' keys may change. */
  watch(until: AbortSignal): void {
    if (until.aborted) return;
    const { replication, operatorKey } = this.#options;
    const step = async (): Promise<number> => {
      this.#noteTrouble();
      this.#handOver();
      await this.#apply();
      return checkMs;
    };
    let job: Job | undefined;
    const follow = (): void => {
      this.#noteTrouble();
      if (job !== undefined || (operatorKey === undefined && this.trouble === undefined)) return;
      job = this.#context.jobs.add({ name: "encryption-key", step, until });
      job.wake();
    };
    until.addEventListener("abort", replication.onClusterChange(follow), { once: true });
    follow();
  }

  /** Events, remotes and the encryption of existing files need a leader that has the key. */
  #handOver(): void {
    const { replication } = this.#options;
    const { nodeId, environment } = this.#context;
    const nowMs = environment.clock.monotonicMs();
    if (!this.#lacksKey() || replication.raft().role !== "leader" || nowMs < this.#nextHandOverMs) return;
    const successor = keyedStandIns(this.#options, nodeId).find((id) =>
      replication.configuration().voters.includes(id),
    );
    if (successor === undefined) return;
    this.#nextHandOverMs = nowMs + handOverEveryMs;
    replication.transferLeadership(successor);
  }

  async #apply(): Promise<void> {
    const { replication } = this.#options;
    await adoptOperatorKey(this.#options);
    if (!this.#wantsSetting || this.keyring.all().length === 0) return;
    await replication.barrier();
    if (this.#lacksSetting())
      await setStoreSettings({ replication, clusterKeys: this.keyring }, { encryption: "kms", isByConfig: true });
    this.#wantsSetting = false;
  }

  /** A node with a wrong key changes no setting. */
  #lacksSetting(): boolean {
    const { encryption } = readStoreSettings(this.#options.replication.catalog);
    return this.#wantsSetting && encryption !== "kms" && this.keyring.all().length > 0 && !this.#lacksKey();
  }

  #lacksKey(): boolean {
    return ownKeyNeed(this.#options)?.type === "current-key";
  }

  #noteTrouble(): void {
    const trouble = keyTrouble(this.#options);
    if (trouble !== undefined && trouble !== this.trouble) this.#context.logger.error(trouble);
    this.trouble = trouble;
  }
}
