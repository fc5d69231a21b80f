/** The files and the trash of a store that is about to be encrypted. No client changes them afterwards. */

import type { Version } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import { assertContentKept } from "../clients/assert-content-kept.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

/** Every line of every version has this text. */
export const plainMarker = "not yet encrypted";
const fileCount = 56;
const trashCount = 8;

interface StoredVersion {
  readonly name: string;
  readonly version: Version;
  readonly bytes: Buffer;
}

export class StoredVersions {
  readonly all: StoredVersion[] = [];
  readonly client: SimulatedClient;
  readonly #world: World;

  private constructor(world: World, client: SimulatedClient) {
    this.#world = world;
    this.client = client;
  }

  static async deposit(world: World): Promise<StoredVersions> {
    const random = new SeededRandom(world.plan.seed, "stored versions");
    const client = await SimulatedClient.register(world, random, () => false);
    assertCheck("Liveness", client !== undefined, () => "no client is registered");
    const versions = new StoredVersions(world, client);
    await retryUntilDone(world, "the trash is turned on", () =>
      client.call(({ rules }, grant) => rules.set(grant, "", { restorableMs: 1e12 })),
    );
    const metadata = { replicas: Math.min(world.plan.nodes, random.pick([2, 3, 3])) };
    const deposit = async (name: string) => {
      // A few blobs are too large for a segment.
      const sizeBytes = random.happens(0.05) ? world.plan.segments.limitBytes + 1 : 100 + random.int(64_000);
      const bytes = Buffer.alloc(sizeBytes, `${plainMarker} ${versions.all.length}\n`);
      const send = () => client.deposit({ name, bytes, metadata });
      const { record } = await retryUntilDone(world, `${name} is deposited`, send);
      versions.all.push({ name, version: record.version, bytes });
    };
    const remove = (name: string) =>
      retryUntilDone(world, `${name} is deleted`, () =>
        client.call((service, grant) => service.remove(parseFileName(name), { grant, ...noPreconditions })),
      );
    const names = Array.from({ length: fileCount }, (_, at) => `files/${at}`);
    // The job goes by name, and segments fill by time. So the job leaves dead bytes in all segments at once.
    for (const name of random.shuffled(names)) await deposit(name);
    for (const name of random.shuffled(names).slice(0, trashCount)) await random.pick([deposit, remove])(name);
    return versions;
  }

  async verifyTrash(): Promise<void> {
    const { noncurrent } = await retryUntilDone(this.#world, "the trash is counted", () =>
      this.client.call((service, grant) => service.account(grant)),
    );
    const left = noncurrent?.files ?? 0;
    assertCheck("TrashStays", left === trashCount, () => `the trash has ${left} of its ${trashCount} versions`);
  }

  /** Reads every version, current or not. */
  async verify(check: CheckName): Promise<void> {
    await this.verifyTrash();
    for (const { name, version, bytes } of this.all)
      await assertContentKept(this.#world, this.client, {
        check,
        what: `version ${version} of ${name}`,
        value: bytes,
        find: ({ versions }, grant) => versions.retrieve(grant, { name: parseFileName(name), version }),
      });
  }
}
