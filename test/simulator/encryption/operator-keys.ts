/** Gives the nodes the operator's key, and changes it as docs/how-to/encryption.md describes. */

import type { Wrap } from "../../../node/catalog/tables/cluster-keys.ts";
import type { Service } from "../../../node/service/service.ts";
import { callNode } from "../clients/call-node.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { retryUntilDone, settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";

export class OperatorKeys {
  readonly #world: World;
  readonly #random: SeededRandom;
  #count = 0;

  /** Changes the configuration of the nodes, which must not have started. */
  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "operator's keys");
    const encryptionKey = this.#generate();
    for (const node of world.nodes) node.config = { ...node.config, encryptionKey };
  }

  /** Returns the earlier wraps. The nodes keep the previous key, which a restore of an earlier backup needs. */
  async rotate(): Promise<readonly Wrap[]> {
    const world = this.#world;
    const { keys } = await this.#operate("the keys are listed", async ({ encryptionKeys }) => encryptionKeys.state());
    const encryptionKey = this.#generate();
    for (const node of this.#random.shuffled(world.nodes)) {
      const { config, process } = node;
      node.config = { ...config, encryptionKey, otherEncryptionKey: config.encryptionKey };
      node.stop();
      const isBack = () =>
        node.process !== process && world.hosts.apis.get(node.id)?.options.readiness().ready === true;
      await waitUntil(world, `${node.id} is ready with the new key`, settleTimeoutMs, isBack);
    }
    await this.finishRotation();
    world.trace.record("rotated");
    world.coverage.count("encryption keys rotated");
    return keys.flatMap(({ wraps }) => wraps);
  }

  /** Changes nothing unless the catalog has the wraps of two keys. */
  async finishRotation(): Promise<void> {
    await this.#operate("the rotation is finished", ({ encryptionKeys }) => encryptionKeys.finishRotation());
  }

  #generate(): string {
    this.#count += 1;
    return `key-${this.#count}:${Buffer.alloc(32, this.#count).toString("base64")}`;
  }

  #operate<T>(what: string, work: (service: Service) => Promise<T>): Promise<T> {
    const world = this.#world;
    return retryUntilDone(world, what, () => callNode(world, this.#random.pick(world.nodes).id, work));
  }
}
