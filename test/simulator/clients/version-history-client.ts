/**
 * A client that replaces, deletes and reverts one file. While a rule keeps noncurrent versions, every acknowledged
 * version must be readable; once no rule does, they must all be deleted.
 */

import type { NodeId, Version } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { FaultName } from "../faults/fault-names.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { restartExitedNodes, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { assertContentKept } from "./assert-content-kept.ts";
import { bytesOf } from "./call-node.ts";
import { runRemoteRule } from "./remote-operator.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const name = parseFileName("history/a");
const longRetentionMs = 1e12;
const timeoutMs = 120_000;
const pollIntervalMs = 200;
/** Under these faults, versions are evicted, oldest first. */
const diskFillingFaults: readonly FaultName[] = ["fill a disk", "crowd a disk"];

export class VersionHistoryClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  #client: SimulatedClient | undefined;
  /** The acknowledged value of each version. */
  readonly #contents = new Map<Version, string>();

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "historian");
  }

  async run(isDone: () => boolean): Promise<void> {
    const { timeline, coverage } = this.#world;
    const random = this.#random;
    this.#client = await SimulatedClient.register(this.#world, random, isDone);
    while (!isDone() && !(await this.#setRetention(longRetentionMs))) await timeline.sleep(pollIntervalMs);
    const rule = this.#client && runRemoteRule(this.#world, this.#client, isDone);
    for (let sent = 0; !isDone(); sent++) {
      await timeline.sleep(random.between(50, 400));
      const roll = random.next();
      if (roll < 0.6) await this.#deposit(`history-${this.#world.plan.seed}-${sent}`);
      else if (roll < 0.8) await this.#call((service, grant) => service.remove(name, { grant, ...noPreconditions }));
      else await this.#revert();
    }
    coverage.count("versions kept", this.#contents.size);
    await rule;
  }

  /** Call this after the faults have healed. */
  async verify(members: readonly NodeId[]): Promise<void> {
    const { plan, timeline } = this.#world;
    const client = this.#client;
    if (client === undefined || this.#contents.size === 0) return;
    if (!plan.faults.some((fault) => diskFillingFaults.includes(fault)))
      for (const [version, value] of this.#contents)
        await assertContentKept(this.#world, client, {
          check: "VersionsKept",
          what: `version ${version} of ${name}`,
          value,
          find: (service, grant) => service.versions.retrieve(grant, { name, version }),
        });
    const deadlineMs = timeline.nowMs + timeoutMs;
    const isFreed = async () => {
      const remaining = await this.#call(async (service, grant) => {
        const { noncurrent } = await service.account(grant);
        return noncurrent?.files ?? 0;
      }, this.#random.pick(members));
      return remaining === 0;
    };
    await waitUntil(this.#world, "version retention is turned off", settleTimeoutMs, () => this.#setRetention(0));
    while (!(await isFreed())) {
      restartExitedNodes(this.#world);
      assertCheck(
        "VersionsFreed",
        timeline.nowMs < deadlineMs,
        () => "noncurrent versions remain although no rule keeps them",
      );
      await timeline.sleep(pollIntervalMs);
    }
  }

  async #deposit(value: string): Promise<void> {
    const response = await this.#client?.deposit({ name, bytes: bytesOf(value) });
    if (response?.type === "done") this.#contents.set(response.value.record.version, value);
  }

  /** A revert gives the content a new version. If its outcome is unknown, the content may have either version. */
  async #revert(): Promise<void> {
    if (this.#contents.size === 0) return;
    const [version, value] = this.#random.pick([...this.#contents]);
    this.#contents.delete(version);
    const record = await this.#call((service, grant) => service.versions.revert({ grant, name, version }));
    if (record !== undefined) this.#contents.set(record.version, value);
    if (record !== undefined) this.#world.coverage.count("versions reverted");
  }

  async #setRetention(restorableMs: number): Promise<boolean> {
    return (await this.#call((service, grant) => service.rules.set(grant, "", { restorableMs }))) !== undefined;
  }

  /** Returns undefined if the call was refused or got no response. */
  async #call<T>(work: (service: Service, grant: Grant) => Promise<T>, coordinator?: NodeId): Promise<T | undefined> {
    const response = await this.#client?.call(work, coordinator);
    return response?.type === "done" ? response.value : undefined;
  }
}
