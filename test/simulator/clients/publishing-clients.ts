/**
 * Clients that compete for public names and toggle the ACL of a published file, and anonymous readers of those files.
 * Their combined history must be linearizable.
 */

import { hasCode } from "../../../node/base/errors.ts";
import type { ClientId, NodeId, Version } from "../../../node/base/ids.ts";
import { type PublicName, parseFileName } from "../../../node/catalog/model/names.ts";
import type { Service } from "../../../node/service/service.ts";
import { checkHistoryOf, type Invocation } from "../../linearizability/checker.ts";
import { publishedBucket as folder, publicNames } from "../checkers/public-names.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { restartExitedNodes } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { bytesOf, type CallResult, callNode, isRefusedUntilUpgraded } from "./call-node.ts";
import { createPublicationModel, type PublicationOperation, type PublicationResult } from "./publication-model.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const clients = ["p1", "p2", "p3"];
const name = parseFileName(`${folder}a`);
const pollIntervalMs = 200;
const timeoutMs = 120_000;
const restorableMs = 3000;

export class PublishingClients {
  readonly #world: World;
  readonly #history: Invocation<PublicationOperation, PublicationResult>[] = [];
  readonly #labels = new Map<ClientId, string>();

  constructor(world: World) {
    this.#world = world;
  }

  async run(isDone: () => boolean): Promise<void> {
    await Promise.all(clients.map((label) => this.#runPublisher(label, isDone)));
  }

  /** Reads every public name through every member, after the faults have healed. */
  async readFromAll(members: readonly NodeId[]): Promise<void> {
    const { timeline } = this.#world;
    for (const coordinator of members)
      for (const publicName of publicNames) {
        const deadlineMs = timeline.nowMs + timeoutMs;
        while ((await this.#readAnonymously(coordinator, publicName)) === undefined) {
          restartExitedNodes(this.#world);
          assertCheck(
            "Liveness",
            timeline.nowMs < deadlineMs,
            () => `${coordinator} does not serve an anonymous read of ${publicName}`,
          );
          await timeline.sleep(pollIntervalMs);
        }
      }
  }

  verify(): void {
    const verdict = checkHistoryOf(createPublicationModel(), this.#history);
    assertCheck("Published", verdict.type === "linearizable", () => JSON.stringify(verdict));
  }

  async #runPublisher(label: string, isDone: () => boolean): Promise<void> {
    const { timeline, plan, nodes, checks } = this.#world;
    const random = new SeededRandom(plan.seed, `publisher ${label}`);
    const client = await SimulatedClient.register(this.#world, random, isDone);
    if (client === undefined) return;
    this.#labels.set(client.credentials.clientId, label);
    checks.publicNames.watch(client.credentials.clientId);
    const versions: Version[] = [];
    const deposit = async (isPublic: boolean) => {
      const bytes = bytesOf(`${label}-${plan.seed}-${timeline.nowMs}`);
      const file = { name, bytes, metadata: { attributes: { isPublic } } };
      await this.#perform(label, { type: "mark", client: label, isPublic }, async () => {
        const response = await client.deposit(file);
        if (response.type === "done") versions.push(response.value.record.version);
        return response;
      });
    };
    for (; versions.length === 0 && !isDone(); await timeline.sleep(pollIntervalMs)) await deposit(false);
    void client.call((service, grant) => service.rules.set(grant, "", { restorableMs }));
    for (; !isDone(); await timeline.sleep(random.between(100, 1000))) {
      const roll = random.next();
      const isPublic = random.happens(0.5);
      if (roll < 0.4) await this.#claim(label, client, random);
      else if (roll < 0.55) await this.#withdraw(label, client);
      else if (roll < 0.75) await this.#mark(label, client, isPublic);
      else if (roll < 0.85) await deposit(isPublic);
      else {
        const version = random.pick(versions);
        await this.#perform(label, { type: "revert", client: label }, () =>
          client.call((service, grant) => service.versions.revert({ grant, name, version })),
        );
      }
      // Another coordinator may be lagging.
      await this.#readAnonymously(random.pick(nodes).id, random.pick(publicNames));
    }
  }

  async #claim(label: string, client: SimulatedClient, random: SeededRandom): Promise<void> {
    const publicName = random.pick(publicNames);
    const opens = random.pick(["all", "marked"] as const);
    const reads = { all: { reads: ["*"], readsMarked: null }, marked: { reads: null, readsMarked: true } } as const;
    const change = { name: publicName, ...reads[opens] };
    await this.#perform(label, { type: "publish", client: label, name: publicName, opens }, () =>
      client.call((service, grant) => service.publications.set(grant, folder, change)),
    );
  }

  async #withdraw(label: string, client: SimulatedClient): Promise<void> {
    await this.#perform(label, { type: "withdraw", client: label }, () =>
      client.call((service, grant) => service.publications.set(grant, folder, { name: null })),
    );
  }

  async #mark(label: string, client: SimulatedClient, isPublic: boolean): Promise<void> {
    const change = { name, metadata: { attributes: { isPublic } }, preconditions: noPreconditions };
    await this.#perform(label, { type: "mark", client: label, isPublic }, () =>
      client.call((service, grant) => service.edit({ grant, ...change })),
    );
  }

  #readAnonymously(coordinator: NodeId, publicName: PublicName): Promise<PublicationResult | undefined> {
    const send = () => callNode(this.#world, coordinator, (service) => this.#visibilityOn(service, publicName));
    return this.#perform("visitor", { type: "look", name: publicName }, send, (seen) => seen);
  }

  /** Reads the file as the S3 API does for an unsigned request. */
  async #visibilityOn(service: Service, publicName: PublicName): Promise<PublicationResult> {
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

  /** Performs and records an operation. Returns undefined if its outcome is unknown or it had no effect. */
  async #perform<T>(
    process: string,
    operation: PublicationOperation,
    send: () => Promise<CallResult<T>>,
    resultOf: (value: T) => PublicationResult = () => "done",
  ): Promise<PublicationResult | undefined> {
    const { timeline, coverage } = this.#world;
    const calledAt = timeline.nowMs;
    const response = await send();
    if (response.type === "not-sent") return undefined;
    if (response.type === "failed" && isRefusedUntilUpgraded(response.error)) return undefined;
    if (response.type === "failed" && operation.type === "revert" && hasCode(response.error, "file-not-found"))
      return undefined;
    const isTaken = response.type === "failed" && hasCode(response.error, "name-taken");
    const result = response.type === "done" ? resultOf(response.value) : isTaken ? "taken" : undefined;
    const outcome = result && { returnedAt: timeline.nowMs, result };
    this.#history.push({ process, name: "public names", operation, calledAt, outcome });
    if (isTaken) coverage.count("public names taken");
    else if (result?.startsWith("shown")) coverage.count("public files shown");
    else if (result?.startsWith("hidden")) coverage.count("private files hidden");
    return result;
  }
}
