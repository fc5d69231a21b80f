import type { NodeId, Version } from "../../node/base/ids.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import { bytesOf } from "./client.ts";
import type { FaultName } from "./faults/fault-names.ts";
import { mustBeKept } from "./kept-content.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { must } from "./violation.ts";
import { keepUp, quietLimitMs, until } from "./waiting.ts";
import type { World } from "./world.ts";

const name = parseFileName("history/a");
const longMs = 1e12;
const limitMs = 120_000;
const lookEveryMs = 200;
/** Then versions are given up, the oldest first. */
const filling: readonly FaultName[] = ["fill a disk", "crowd a disk"];

/**
 * A client of its own, one file of which is replaced, removed and brought back. While a rule keeps former versions, each content that a
 * node has acknowledged can be read; and once none does, nothing of them is left.
 */
export class Historian {
  readonly #world: World;
  readonly #random: SeededChance;
  #client: SimulatedClient | undefined;
  /** What was acknowledged, by its version. */
  readonly #contents = new Map<Version, string>();

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededChance(world.plan.seed, "historian");
  }

  async run(isOver: () => boolean): Promise<void> {
    const { timeline, coverage } = this.#world;
    const random = this.#random;
    this.#client = await SimulatedClient.register(this.#world, random, isOver);
    // An older release refuses rules until every node has the newer one.
    while (!isOver() && !(await this.#keep(longMs))) await timeline.pause(lookEveryMs);
    for (let sent = 0; !isOver(); sent++) {
      await timeline.pause(random.between(50, 400));
      const lot = random.next();
      if (lot < 0.6) await this.#deposit(`history-${this.#world.plan.seed}-${sent}`);
      else if (lot < 0.8) await this.#ask((service, grant) => service.remove(name, { grant, ...noPreconditions }));
      else await this.#revert();
    }
    coverage.count("versions kept", this.#contents.size);
  }

  /** When all is quiet. */
  async judge(members: readonly NodeId[]): Promise<void> {
    const { plan, timeline } = this.#world;
    const client = this.#client;
    if (client === undefined || this.#contents.size === 0) return;
    if (!plan.faults.some((fault) => filling.includes(fault)))
      for (const [version, value] of this.#contents)
        await mustBeKept(this.#world, client, {
          check: "VersionsKept",
          what: `version ${version} of ${name}`,
          value,
          find: (service, grant) => service.versions.retrieve(grant, { name, version }),
        });
    const endMs = timeline.nowMs + limitMs;
    const isFreed = async () => {
      const left = await this.#ask(async (service, grant) => {
        const { noncurrent } = await service.account(grant);
        return noncurrent?.files ?? 0;
      }, this.#random.pick(members));
      return left === 0;
    };
    await until(this.#world, "a rule keeps no version", quietLimitMs, () => this.#keep(0));
    while (!(await isFreed())) {
      keepUp(this.#world);
      must("VersionsFreed", timeline.nowMs < endMs, () => "former versions stay that no rule keeps");
      await timeline.pause(lookEveryMs);
    }
  }

  async #deposit(value: string): Promise<void> {
    const answer = await this.#client?.deposit({ name, bytes: bytesOf(value) });
    if (answer?.type === "done") this.#contents.set(answer.value.record.version, value);
  }

  /** It has another version then; while the answer is not known, either. */
  async #revert(): Promise<void> {
    if (this.#contents.size === 0) return;
    const [version, value] = this.#random.pick([...this.#contents]);
    this.#contents.delete(version);
    const record = await this.#ask((service, grant) => service.versions.revert({ grant, name, version }));
    if (record !== undefined) this.#contents.set(record.version, value);
    if (record !== undefined) this.#world.coverage.count("versions brought back");
  }

  async #keep(keepFormerMs: number): Promise<boolean> {
    return (await this.#ask((service, grant) => service.rules.set(grant, "", { keepFormerMs }))) !== undefined;
  }

  /** Undefined: there was no answer, or a refusal. */
  async #ask<T>(work: (service: Service, grant: Grant) => Promise<T>, door?: NodeId): Promise<T | undefined> {
    const answer = await this.#client?.ask(work, door);
    return answer?.type === "done" ? answer.value : undefined;
  }
}
