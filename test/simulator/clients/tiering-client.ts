/**
 * A client that makes files cold and warm again, moves them between folders with different remotes, and changes those
 * folders' rules. Whatever it reads must be the bytes that the record's hash stands for.
 */

import { hash } from "node:crypto";
import { hasCode } from "../../../node/base/errors.ts";
import type { ReplicaCount } from "../../../node/base/ids.ts";
import { type FileName, parseFileName } from "../../../node/catalog/model/names.ts";
import type { Retrieval } from "../../../node/service/types.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { bytesOf, type CallResult } from "./call-node.ts";
import { setRemoteRule } from "./remote-operator.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const folders = ["tiered/", "tiered/inner/", "elsewhere/"];
const names = folders.flatMap((folder) => ["a", "b", "c", "d"].map((name) => parseFileName(folder + name)));
/** Every value starts with it. */
const marker = "tiered-value";
const expectedErrors = [
  "no-quorum",
  "file-not-found",
  "file-lost",
  "not-enough-nodes",
  "not-enough-space",
  "too-many-requests",
];

export class TieringClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  /** Every content that was sent, by its SHA-256. */
  readonly #contents = new Map<string, Buffer>();
  client: SimulatedClient | undefined;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "tiering");
    world.checks.remotes.privacy.add("the content of a file", Buffer.from(marker));
  }

  async run(isDone: () => boolean): Promise<void> {
    const { timeline } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isDone);
    this.client = client;
    if (client === undefined) return;
    const restorableMs = random.pick([0, 3000, 1e12]);
    const changeRules = async () => {
      while (!isDone()) {
        const { type } = await this.#changeRule(client, restorableMs);
        await timeline.sleep(type === "done" ? random.between(200, 5000) : 200);
      }
    };
    const changeFiles = async () => {
      for (; !isDone(); await timeline.sleep(random.between(20, 400))) {
        const response = await this.#useFile(client, random.pick(names));
        if (response.type !== "failed") continue;
        const { code, message } = response.error;
        assertCheck("Contract", expectedErrors.includes(code), () => `a tiered file fails with ${code}: ${message}`);
      }
    };
    await Promise.all([changeRules(), changeFiles()]);
  }

  /** Reads a range of the file or all of it, and compares every byte. */
  async read({ record, read }: Retrieval, isWhole = true): Promise<void> {
    const { checks, coverage } = this.#world;
    const content = this.#contents.get(record.blob.sha256);
    assertCheck("Oracle", content !== undefined, () => `${record.name} has bytes that were not deposited`);
    const start = isWhole ? 0 : this.#random.int(content.length + 1);
    const end = isWhole ? content.length : start + this.#random.int(content.length - start + 1);
    let at = start;
    try {
      for await (const chunk of read({ start, end }, new AbortController().signal)) {
        const isRight = content.subarray(at, at + chunk.length).equals(chunk);
        assertCheck("Oracle", isRight, () => `wrong bytes in ${record.name} at offset ${at}`);
        at += chunk.length;
      }
    } catch (error) {
      if (hasCode(error, "file-lost")) checks.onReportedLost(record, "a node");
      throw error;
    }
    assertCheck("Oracle", at === end, () => `${record.name}: ${at - start} bytes of [${start}, ${end})`);
    if (record.holders.length === 0) coverage.count("cold files read");
  }

  async #changeRule(client: SimulatedClient, restorableMs: number): Promise<CallResult<unknown>> {
    const random = this.#random;
    const folder = random.pick(folders);
    const remote = random.pick(this.#world.buckets).name;
    const roll = random.next();
    if (roll < 0.6) return setRemoteRule(client, folder, remote);
    if (roll < 0.8) return setRemoteRule(client, folder, random.pick([null, "none"]));
    const change = { replicas: random.happens(0.3) ? null : this.#drawReplicas(), restorableMs };
    return client.call((service, grant) => service.rules.set(grant, folder, change));
  }

  #useFile(client: SimulatedClient, name: FileName): Promise<CallResult<unknown>> {
    const random = this.#random;
    const roll = random.next();
    const edit = (change: { readonly newName?: FileName; readonly metadata: { readonly replicas?: number } }) =>
      client.call((service, grant) => service.edit({ grant, name, preconditions: noPreconditions, ...change }));
    if (roll < 0.3) {
      const metadata = random.happens(0.8) ? { replicas: this.#drawReplicas() } : {};
      return client.deposit({ name, bytes: this.#drawContent(name), metadata });
    }
    if (roll < 0.45) return edit({ metadata: { replicas: this.#drawReplicas() } });
    if (roll < 0.55) return edit({ newName: random.pick(names), metadata: {} });
    if (roll < 0.6) return client.call((service, grant) => service.remove(name, { grant, ...noPreconditions }));
    const isWhole = random.happens(0.5);
    return client.call(async (service, grant) => this.read(await service.retrieve(grant, name), isWhole));
  }

  /** Sometimes the file's current content, which the cluster may believe that it already has. */
  #drawContent(name: FileName): Buffer {
    const random = this.#random;
    const current = this.#world.checks.remotes.files().find((file) => file.name === name);
    const same = current !== undefined && random.happens(0.3) ? this.#contents.get(current.blob.sha256) : undefined;
    const value = `${marker}-${this.#contents.size}`;
    const bytes =
      same ?? (random.happens(0.08) ? Buffer.alloc(random.pick([0, 1 << 16, 140_000]), value) : bytesOf(value));
    this.#contents.set(hash("sha256", bytes), bytes);
    return bytes;
  }

  #drawReplicas(): ReplicaCount {
    return (this.#world.plan.minReplicas + this.#random.pick([0, 0, 0, 1, 1])) as ReplicaCount;
  }
}
