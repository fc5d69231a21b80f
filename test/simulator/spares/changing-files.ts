/** Files that one client keeps replacing and deleting, and what each of them may contain. */

import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertCheck } from "../checkers/violation.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

const names = Array.from({ length: 16 }, (_, at) => `files/${at}`);
const absent = "absent";
const never = new AbortController().signal;

export class ChangingFiles {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #client: SimulatedClient;
  /** For each name, the last acknowledged content, and that of later requests whose outcome is unknown. */
  readonly #allowed = new Map(names.map((name) => [name, [absent]]));
  #changes = 0;

  private constructor(world: World, random: SeededRandom, client: SimulatedClient) {
    this.#world = world;
    this.#random = random;
    this.#client = client;
  }

  static async create(world: World): Promise<ChangingFiles> {
    const random = new SeededRandom(world.plan.seed, "changing files");
    const client = await SimulatedClient.register(world, random, () => false);
    assertCheck("Liveness", client !== undefined, () => "no client is registered");
    const files = new ChangingFiles(world, random, client);
    for (const name of names) await files.change(name);
    return files;
  }

  /** Replaces or deletes one file. Takes one call at a time. */
  async change(name = this.#random.pick(names)): Promise<void> {
    const content = this.#random.happens(0.3) ? absent : `change ${++this.#changes}`;
    const { type } = await (content === absent
      ? this.#client.call((service, grant) => service.remove(parseFileName(name), { grant, ...noPreconditions }))
      : this.#client.deposit({ name, bytes: Buffer.from(content), metadata: { replicas: 1 } }));
    if (type === "done") this.#allowed.set(name, [content]);
    else if (type !== "not-sent") this.#allowed.get(name)?.push(content);
  }

  /** @throws {Violation} if an acknowledged change is undone. */
  async verify(): Promise<void> {
    const contents = await retryUntilDone(this.#world, "all files are read", () => this.#client.call(readAll));
    for (const [name, allowed] of this.#allowed) {
      const found = contents.get(name) ?? absent;
      assertCheck("NothingLost", allowed.includes(found), () => `${name} is ${found}, not ${allowed.join(" or ")}`);
      this.#allowed.set(name, [found]);
    }
  }
}

async function readAll(service: Service, grant: Grant): Promise<ReadonlyMap<string, string>> {
  const { records } = await service.list({ grant, prefix: "", delimiter: undefined, after: undefined, limit: 1000 });
  const contents = new Map<string, string>();
  for (const { name, blob } of records) {
    const { read } = (await service.retrieve(grant, name)).withKey(undefined);
    const chunks = await Array.fromAsync(read({ start: 0, end: blob.sizeBytes }, never), (chunk) => Buffer.from(chunk));
    contents.set(name, Buffer.concat(chunks).toString());
  }
  return contents;
}
