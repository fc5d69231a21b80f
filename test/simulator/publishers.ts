import { hasCode } from "../../node/base/errors.ts";
import type { ClientId, NodeId, Version } from "../../node/base/ids.ts";
import { type PublicName, parseFileName } from "../../node/catalog/model/names.ts";
import type { Service } from "../../node/service/service.ts";
import { checkHistoryOf, type Invocation } from "../linearizability/checker.ts";
import { publishedBucket as folder, publicNames } from "./checkers/public-names.ts";
import { type Answer, bytesOf, callDoor, isRefusedUntilUpgraded } from "./client.ts";
import { type PublicOperation, type PublicResult, publicModelOf } from "./public-model.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { must } from "./violation.ts";
import { keepUp } from "./waiting.ts";
import type { World } from "./world.ts";

const clients = ["p1", "p2", "p3"];
const name = parseFileName(`${folder}a`);
const lookEveryMs = 200;
const limitMs = 120_000;
const keepFormerMs = 3000;

/**
 * Clients that publish a folder, each under the name that it can get, and let everyone read the file in it or not; and readers without
 * credentials. What they all see must be possible in one order.
 */
export class Publishers {
  readonly #world: World;
  readonly #history: Invocation<PublicOperation, PublicResult>[] = [];
  readonly #labels = new Map<ClientId, string>();

  constructor(world: World) {
    this.#world = world;
  }

  async run(isOver: () => boolean): Promise<void> {
    await Promise.all(clients.map((label) => this.#publish(label, isOver)));
  }

  /** When all is quiet: every member shows the same. */
  async visitAll(members: readonly NodeId[]): Promise<void> {
    const { timeline } = this.#world;
    for (const door of members)
      for (const publicName of publicNames) {
        const endMs = timeline.nowMs + limitMs;
        while ((await this.#look(door, publicName)) === undefined) {
          keepUp(this.#world);
          must("Liveness", timeline.nowMs < endMs, () => `${door} does not tell everyone what ${publicName} shows`);
          await timeline.pause(lookEveryMs);
        }
      }
  }

  judge(): void {
    const verdict = checkHistoryOf(
      publicModelOf({ isUpgraded: this.#world.plan.upgradesAfter !== undefined }),
      this.#history,
    );
    must("Published", verdict.type === "linearizable", () => JSON.stringify(verdict));
  }

  async #publish(label: string, isOver: () => boolean): Promise<void> {
    const { timeline, plan, nodes, checks } = this.#world;
    const random = new SeededChance(plan.seed, `publisher ${label}`);
    const client = await SimulatedClient.register(this.#world, random, isOver);
    if (client === undefined) return;
    this.#labels.set(client.credentials.clientId, label);
    checks.publicNames.watch(client.credentials.clientId);
    const versions: Version[] = [];
    const bring = async (isPublic: boolean) => {
      const bytes = bytesOf(`${label}-${plan.seed}-${timeline.nowMs}`);
      const file = { name, bytes, metadata: { attributes: { isPublic } } };
      await this.#perform(label, { type: "mark", client: label, isPublic }, async () => {
        const answer = await client.deposit(file);
        if (answer.type === "done") versions.push(answer.value.record.version);
        return answer;
      });
    };
    for (; versions.length === 0 && !isOver(); await timeline.pause(lookEveryMs)) await bring(false);
    void client.ask((service, grant) => service.rules.set(grant, "", { keepFormerMs }));
    for (; !isOver(); await timeline.pause(random.between(100, 1000))) {
      const lot = random.next();
      const isPublic = random.happens(0.5);
      if (lot < 0.4) await this.#claim(label, client, random);
      else if (lot < 0.55) await this.#withdraw(label, client);
      else if (lot < 0.75) await this.#mark(label, client, isPublic);
      else if (lot < 0.85) await bring(isPublic);
      else {
        const version = random.pick(versions);
        await this.#perform(label, { type: "revert", client: label }, () =>
          client.ask((service, grant) => service.versions.revert({ grant, name, version })),
        );
      }
      // Another door may be behind.
      await this.#look(random.pick(nodes).id, random.pick(publicNames));
    }
  }

  async #claim(label: string, client: SimulatedClient, random: SeededChance): Promise<void> {
    const publicName = random.pick(publicNames);
    const opens = random.pick(["all", "marked"] as const);
    const reads = { all: { reads: ["*"], readsMarked: null }, marked: { reads: null, readsMarked: true } } as const;
    const change = { name: publicName, ...reads[opens] };
    await this.#perform(label, { type: "publish", client: label, name: publicName, opens }, () =>
      client.ask((service, grant) => service.publications.set(grant, folder, change)),
    );
  }

  async #withdraw(label: string, client: SimulatedClient): Promise<void> {
    await this.#perform(label, { type: "withdraw", client: label }, () =>
      client.ask((service, grant) => service.publications.set(grant, folder, { name: null })),
    );
  }

  async #mark(label: string, client: SimulatedClient, isPublic: boolean): Promise<void> {
    const change = { name, metadata: { attributes: { isPublic } }, preconditions: noPreconditions };
    await this.#perform(label, { type: "mark", client: label, isPublic }, () =>
      client.ask((service, grant) => service.edit({ grant, ...change })),
    );
  }

  #look(door: NodeId, publicName: PublicName): Promise<PublicResult | undefined> {
    const ask = () => callDoor(this.#world, door, (service) => this.#seenBy(service, publicName));
    return this.#perform("visitor", { type: "look", name: publicName }, ask, (seen) => seen);
  }

  /** As the S3 port asks for those who sign nothing. */
  async #seenBy(service: Service, publicName: PublicName): Promise<PublicResult> {
    const grant = await service.publications.anonymousGrant(publicName);
    if (grant === undefined) return "nothing";
    const owner = this.#labels.get(grant.clientId) ?? "another client";
    try {
      await service.retrieve(grant, name);
      return `shown by ${owner}`;
    } catch (error) {
      if (!hasCode(error, "file-not-found")) throw error;
      return `hidden by ${owner}`;
    }
  }

  /** Its result; undefined: that is not known, or nothing was done. */
  async #perform<T>(
    process: string,
    operation: PublicOperation,
    ask: () => Promise<Answer<T>>,
    resultOf: (value: T) => PublicResult = () => "done",
  ): Promise<PublicResult | undefined> {
    const { timeline, coverage } = this.#world;
    const calledAt = timeline.nowMs;
    const answer = await ask();
    if (answer.type === "not-sent") return undefined;
    if (answer.type === "failed" && isRefusedUntilUpgraded(answer.error)) return undefined;
    if (answer.type === "failed" && operation.type === "revert" && hasCode(answer.error, "file-not-found"))
      return undefined;
    const isTaken = answer.type === "failed" && hasCode(answer.error, "name-taken");
    const result = answer.type === "done" ? resultOf(answer.value) : isTaken ? "taken" : undefined;
    const outcome = result && { returnedAt: timeline.nowMs, result };
    this.#history.push({ process, name: "public names", operation, calledAt, outcome });
    if (isTaken) coverage.count("public names taken");
    else if (result?.startsWith("shown")) coverage.count("public files shown");
    else if (result?.startsWith("hidden")) coverage.count("private files hidden");
    return result;
  }
}
