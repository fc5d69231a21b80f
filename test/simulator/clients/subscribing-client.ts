/**
 * A client whose bucket subscribes to two webhooks, and which deposits, moves and deletes a few files from several
 * connections at once. Each request has an id, by which the receivers' records are matched with it.
 */

import { type FileName, parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { type Change, EventChecks, parseEvent } from "../checkers/events.ts";
import { assertCheck, guard } from "../checkers/violation.ts";
import { SimulatedReceiver } from "../network/receiver.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { pollIntervalMs, restartExitedNodes, retryUntilDone, settleTimeoutMs } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { noPreconditions, SimulatedClient, singleChunk } from "./simulated-client.ts";

const bucket = "watched/";
/** The first receiver refuses the events of this name until the final checks. */
const refusedName = parseFileName(`${bucket}refused`);
const names = [refusedName, ...["a", "b", "c"].map((name) => parseFileName(bucket + name))];
/** A call may hang for seconds, so several are in flight. */
const writers = 6;
/** After these errors, the request has had no effect. After `no-quorum`, it may have. */
const refusals = [
  "file-not-found",
  "precondition-failed",
  "file-lost",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
];

interface Target {
  readonly receiver: SimulatedReceiver;
  readonly checks: EventChecks;
}

interface Request extends Pick<Change, "events"> {
  send(service: Service, grant: Grant): Promise<unknown>;
}

export class SubscribingClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #changes = new Map<string, Change>();
  readonly #first: Target;
  /** In some runs, its backlog has a limit that is soon reached. */
  readonly #second: Target;
  #refusesName = true;
  /** Set once the bucket has subscribed. */
  #client: SimulatedClient | undefined;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "subscribing client");
    this.#first = this.#newTarget("first", (name) => !this.#refusesName || name !== refusedName);
    this.#second = this.#newTarget("second", () => true);
  }

  /** Defines the webhooks and subscribes the bucket. Retries until `isDone`. */
  async subscribe(isDone: () => boolean): Promise<void> {
    const { timeline, hosts } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isDone);
    if (client === undefined) return;
    const receivers = [this.#first.receiver, this.#second.receiver];
    for (const receiver of receivers) hosts.receivers.set(receiver.url, receiver);
    const limits = [undefined, random.happens(0.5) ? 8 : undefined];
    this.#second.checks.mayGiveUp = limits[1] !== undefined;
    const subscribe = async (service: Service, grant: Grant) => {
      for (const [at, { name, url }] of receivers.entries())
        await service.webhooks.set({ name, url, clientId: grant.clientId, limit: limits[at] });
      const events = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"];
      const subscriptions = receivers.map(({ name }) => ({ id: name, webhook: name, events }));
      await service.buckets.set(grant, bucket, { subscriptions });
    };
    // The cluster refuses this until every node has been upgraded.
    while (!isDone() && (await client.call(subscribe)).type !== "done") await timeline.sleep(2 * pollIntervalMs);
    if (!isDone()) this.#client = client;
  }

  async run(isDone: () => boolean): Promise<void> {
    if (this.#client === undefined) await this.subscribe(isDone);
    const client = this.#client;
    if (client === undefined) return;
    const { timeline } = this.#world;
    const random = this.#random;
    const write = async () => {
      for (; !isDone(); await timeline.sleep(random.between(0, 600))) await this.#change(client);
    };
    await Promise.all([
      ...Array.from({ length: writers }, write),
      ...[this.#first, this.#second].map(({ receiver }) => receiver.injectFaults(isDone)),
    ]);
  }

  /** Checks the events that were sent so far against the clients' responses. */
  verify(): void {
    for (const { checks } of [this.#first, this.#second]) checks.verify();
  }

  /** Call this after the faults have healed. */
  async verifyDelivery(): Promise<void> {
    const client = this.#client;
    if (client === undefined) return;
    const { coverage } = this.#world;
    const [first, second] = [this.#first.checks, this.#second.checks];
    this.#second.receiver.fault = "receiver hung";
    await this.#waitUntilNone("beside a refused name and a hung receiver", async () => first.missing(refusedName));
    this.#second.receiver.fault = undefined;
    this.#refusesName = false;
    await this.#waitUntilNone("to healthy receivers", async () => first.missing());
    // A change whose response was lost has its event if, and only if, it took effect.
    await this.#waitUntilNone("for the files that exist", async () => {
      const all = { prefix: bucket, delimiter: undefined, after: undefined, limit: 100 };
      const { records } = await this.#retry(client, (service, grant) => service.list({ grant, ...all }));
      const sizeOf = (name: FileName) => records.find((record) => record.name === name)?.blob.sizeBytes;
      return names.filter((name) => first.mirroredSize(name) !== sizeOf(name));
    });
    await this.#waitUntilNone("or counted as lost", async () => {
      const webhooks = await this.#retry(client, (service) => service.webhooks.list());
      return webhooks.flatMap(({ name, backlog, dropped, givenUp }) => {
        const { acceptedCount, mayGiveUp } = name === this.#first.receiver.name ? first : second;
        const missing = first.acceptedCount - acceptedCount - dropped;
        // An event whose response was lost may be both accepted and given up.
        const isComplete = backlog === 0 && missing >= 0 && missing <= givenUp && (mayGiveUp || givenUp === 0);
        if (isComplete && givenUp > 0) coverage.count("events given up for room", givenUp);
        if (isComplete && dropped > 0) coverage.count("events dropped at the limit", dropped);
        const counts = JSON.stringify({ acceptedCount, backlog, dropped, givenUp });
        return isComplete ? [] : `${name} has ${counts} of ${first.acceptedCount}`;
      });
    });
    const refused = [...this.#changes.values()].filter(({ outcome }) => outcome === "refused");
    coverage.count("refused changes without events", refused.length);
  }

  #newTarget(name: string, accepts: (name: string) => boolean): Target {
    const world = this.#world;
    const checks = new EventChecks(name, this.#changes);
    const originalChecks = world.checks;
    const receiver = new SimulatedReceiver(name, world, new SeededRandom(world.plan.seed, `receiver ${name}`), {
      onSent: ({ body }) =>
        guard(world, () => {
          // The world gets new checks when it is restored from a backup.
          assertCheck("RestoredSendsNothing", world.checks === originalChecks, () => `${name} is sent ${body}`);
          checks.onSent(parseEvent(body));
        }),
      handle({ body }) {
        const event = parseEvent(body);
        if (!accepts(event.name)) return false;
        guard(world, () => world.coverage.count(checks.onAccepted(event) ? "events delivered" : "events repeated"));
        return true;
      },
    });
    return { receiver, checks };
  }

  async #change(client: SimulatedClient): Promise<void> {
    const { timeline } = this.#world;
    const number = this.#changes.size + 1;
    const id = `request-${number}`;
    const { events, send } = this.#drawRequest(id, number);
    const change: Change = { id, events, calledAt: timeline.nowMs, outcome: "unknown" };
    this.#changes.set(id, change);
    const response = await client.call((service, grant) => {
      grant.describeRequest = () => ({ id });
      return send(service, grant);
    });
    if (response.type === "done") change.outcome = { acknowledgedAt: timeline.nowMs };
    if (response.type === "not-sent") change.outcome = "refused";
    if (response.type !== "failed" || response.error.code === "no-quorum") return;
    const { code, message } = response.error;
    assertCheck("Contract", refusals.includes(code), () => `${id} fails with ${code}: ${message}`);
    change.outcome = "refused";
  }

  /** Each deposit has a size of its own. Many requests are refused, because the file exists or does not. */
  #drawRequest(id: string, sizeBytes: number): Request {
    const random = this.#random;
    const name = random.pick(names);
    const common = { metadata: {}, preconditions: noPreconditions };
    const removal = { type: "s3:ObjectRemoved:Delete", name };
    const roll = random.next();
    if (roll < 0.2)
      return { events: [removal], send: (service, grant) => service.remove(name, { grant, ...noPreconditions }) };
    if (roll < 0.4) {
      const newName = random.pick(names.filter((other) => other !== name));
      return {
        events: [removal, { type: "s3:ObjectCreated:Copy", name: newName }],
        send: (service, grant) => service.edit({ ...common, grant, name, newName }),
      };
    }
    const deposit = {
      ...common,
      name,
      declaredBytes: sizeBytes,
      declaredSha256: undefined,
      preconditions: roll < 0.6 ? ({ ...noPreconditions, ifNoneMatch: { type: "any" } } as const) : noPreconditions,
      expectsContinue: false,
      sendContinue: () => undefined,
    };
    return {
      events: [{ type: "s3:ObjectCreated:Put", name }],
      send: (service, grant) => service.deposit({ ...deposit, grant, body: singleChunk(Buffer.alloc(sizeBytes, id)) }),
    };
  }

  #retry<T>(client: SimulatedClient, work: (service: Service, grant: Grant) => Promise<T>): Promise<T> {
    return retryUntilDone(this.#world, "the subscriber gets a response", () => client.call(work));
  }

  async #waitUntilNone(how: string, open: () => Promise<readonly string[]>): Promise<void> {
    const { timeline } = this.#world;
    const deadlineMs = timeline.nowMs + settleTimeoutMs;
    for (let left = await open(); left.length > 0; left = await open()) {
      assertCheck("EventsDelivered", timeline.nowMs < deadlineMs, () => `not delivered ${how}: ${left.join("; ")}`);
      restartExitedNodes(this.#world);
      await timeline.sleep(10 * pollIntervalMs);
    }
  }
}
