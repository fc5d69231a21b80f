/** The files of a run that checks claims, and the reads and writes that show what the cluster really does. */

import type { NodeId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import type { CallResult } from "../clients/call-node.ts";
import { addRemote, setRemoteRule } from "../clients/remote-operator.ts";
import { SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { awaitRemoteReplicas } from "../scenarios/remotes.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

/** Long enough for an election, and for the nodes to notice that one of them has stopped. */
const servedWithinMs = 20_000;
const retryDelayMs = 500;
const remoteSchedule = { backupEveryMs: 60_000, scrubRequestsPerDay: 1000 };
const never = new AbortController().signal;

/** What a report promises. */
export interface Claim {
  readonly check: CheckName;
  /** Who said what, for the violation's message. */
  readonly text: string;
  readonly readable: readonly string[];
  readonly acceptsWrites: boolean;
}

/** Each file contains its own name, and never changes. */
export class KnownFiles {
  readonly names: string[] = [];
  readonly #world: World;
  readonly #client: SimulatedClient;
  #writes = 0;

  private constructor(world: World, client: SimulatedClient) {
    this.#world = world;
    this.#client = client;
  }

  /** Deposits plain files, in some runs encrypted ones, and some with a replica on each remote. */
  static async deposit(world: World, { hasKey }: { readonly hasKey: boolean }): Promise<KnownFiles> {
    const random = new SeededRandom(world.plan.seed, "known files");
    const client = await SimulatedClient.register(world, random, () => false);
    assertCheck("Liveness", client !== undefined, () => "no client is registered");
    const files = new KnownFiles(world, client);
    const fill = async (folder: string, counts: readonly number[]) => {
      for (const replicas of counts) {
        const name = `${folder}${files.names.length}-with-${replicas}-replicas`;
        const file = { name, bytes: Buffer.from(name), metadata: { replicas } };
        await retryUntilDone(world, `${name} is deposited`, () => client.deposit(file));
        files.names.push(name);
      }
    };
    // Single replicas are rare, because their holders may never stop.
    await fill("plain/", [random.pick([1, 2, 2]), 2, 3]);
    if (hasKey && random.happens(0.5)) {
      await retryUntilDone(world, "a rule encrypts a folder", () =>
        client.call(({ rules }, grant) => rules.set(grant, "encrypted/", { encryption: "s3" })),
      );
      await fill("encrypted/", [2, 3]);
    }
    for (const { name } of world.buckets) {
      await waitUntil(world, `the remote ${name} is added`, settleTimeoutMs, async () => {
        await addRemote(world, name, random, remoteSchedule);
        return world.checks.remotes.isAdded(name);
      });
      await retryUntilDone(world, "a rule names the remote", () => setRemoteRule(client, `${name}/`, name));
      await fill(`${name}/`, [random.pick([1, 2]), 2]);
    }
    await awaitRemoteReplicas(world);
    if (hasKey)
      await retryUntilDone(world, "the store encrypts every new file", () =>
        client.call((service) => service.setStoreSettings({ encryption: "kms" })),
      );
    return files;
  }

  /** The files that every ready node returns at the first attempt. */
  async readable(): Promise<readonly string[]> {
    const failures = await Promise.all(this.names.map((name) => this.#failureOf((node) => this.#read(name, node))));
    return this.names.filter((_, at) => failures[at] === undefined);
  }

  /** @throws {Violation} unless the cluster does what was claimed. */
  async verify({ check, text, readable, acceptsWrites }: Claim): Promise<void> {
    const { timeline } = this.#world;
    const deadlineMs = timeline.nowMs + servedWithinMs;
    const expect = async (what: string, send: (node: NodeId) => Promise<CallResult<unknown>>) => {
      for (; ; await timeline.sleep(retryDelayMs)) {
        const failure = await this.#failureOf(send);
        if (failure === undefined) return;
        assertCheck(check, timeline.nowMs < deadlineMs, () => `${text}, but ${what} fails: ${failure}`);
      }
    };
    const read = async (name: string, node: NodeId) => {
      const response = await this.#read(name, node);
      const isMissing = response.type === "failed" && response.error.code === "file-not-found";
      assertCheck(check, !isMissing, () => `${text}, but ${node} calls ${name} missing`);
      return response;
    };
    await Promise.all(readable.map((name) => expect(`a read of ${name}`, (node) => read(name, node))));
    if (acceptsWrites) await expect("a write", (node) => this.#write(node));
  }

  /** Sends a request to each node to which a load balancer might send it. Returns undefined if all succeed. */
  async #failureOf(send: (node: NodeId) => Promise<CallResult<unknown>>): Promise<string | undefined> {
    const ready = [...this.#world.hosts.apis].filter(([, { options }]) => options.readiness().ready);
    if (ready.length === 0) return "no node is ready";
    for (const [node] of ready) {
      const response = await send(node);
      if (response.type === "failed") return `${node} returns ${response.error.code} (${response.error.message})`;
      if (response.type !== "done") return `${node} does not respond`;
    }
    return undefined;
  }

  #read(name: string, node: NodeId): Promise<CallResult<void>> {
    return this.#client.call(async (service, grant) => {
      const { read } = (await service.retrieve(grant, parseFileName(name))).withKey(undefined);
      const chunks = await Array.fromAsync(read({ start: 0, end: name.length }, never), (chunk) => Buffer.from(chunk));
      assertCheck("Oracle", Buffer.concat(chunks).toString() === name, () => `wrong bytes in ${name}`);
    }, node);
  }

  /** A default write: a new file, for which nothing sets a replica count. */
  #write(coordinator: NodeId): Promise<CallResult<unknown>> {
    this.#writes += 1;
    const name = `written/${this.#writes}`;
    return this.#client.deposit({ name, bytes: Buffer.from(name), coordinator });
  }
}
