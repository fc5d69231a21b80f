/** Searches the disk of each node that says that it has finished erasing. */

import { hash } from "node:crypto";
import type { Wrap } from "../../../node/catalog/tables/cluster-keys.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import { repeatDuring } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { plainMarker, type StoredVersions } from "./stored-versions.ts";

const pollIntervalMs = 500;
const crowdedForMs = 20_000;
const erasedWithinMs = 300_000;
/** Each digest costs a search of the whole disk. */
const digestsSearched = 8;

interface Secret {
  readonly what: string;
  readonly bytes: Buffer;
}

export class Erasure {
  readonly #world: World;
  #plaintext: readonly Secret[] = [];
  #wraps: readonly Secret[] = [];
  /** A disk is searched again after a restart, because a power cut can undo a deletion. */
  #searched = new Set<SimulatedProcess>();

  constructor(world: World) {
    this.#world = world;
  }

  expectPlaintextGone({ all }: StoredVersions): void {
    const digests = all
      .slice(-digestsSearched)
      .map(({ name, bytes }) => ({ what: `the SHA-256 of ${name}`, bytes: hash("sha256", bytes, "buffer") }));
    this.#plaintext = [{ what: "plaintext", bytes: Buffer.from(plainMarker) }, ...digests];
    this.#searched = new Set();
  }

  expectWrapsGone(wraps: readonly Wrap[]): void {
    this.#wraps = wraps.map(({ name, sealed }) => ({ what: `the wrap of ${name}`, bytes: sealed }));
    this.#searched = new Set();
  }

  watchDuring(work: Promise<unknown>): Promise<void> {
    return repeatDuring(this.#world, work, pollIntervalMs, () => this.#checkAll());
  }

  /** Without this check, a node that never finishes would pass. Like the job, erasing may wait for space. */
  async awaitEnd(enlargeDisks: () => void): Promise<void> {
    const { timeline } = this.#world;
    const cancel = timeline.after(crowdedForMs, enlargeDisks);
    for (const deadlineMs = timeline.nowMs + erasedWithinMs; ; await timeline.sleep(pollIntervalMs)) {
      const erasing = await this.#checkAll();
      if (erasing.length === 0) return cancel();
      assertCheck("Liveness", timeline.nowMs < deadlineMs, () => `the erasing does not end on ${erasing.join(", ")}`);
    }
  }

  /** Returns the nodes that do not say that they have finished. */
  async #checkAll(): Promise<readonly string[]> {
    const { nodes } = this.#world;
    const finished = await Promise.all(nodes.map((node) => this.#check(node)));
    return nodes.filter((_, at) => !finished[at]).map(({ id }) => id);
  }

  async #check({ id, disk, process }: SimulatedNode): Promise<boolean> {
    const world = this.#world;
    const [secrets, searched] = [[...this.#plaintext, ...this.#wraps], this.#searched];
    if (process === undefined || secrets.length === 0) return false;
    if (searched.has(process)) return true;
    await callNode(world, id, async (service) => {
      // A node that lags speaks of the time before the job or the rotation. This read waits until it has caught up.
      await service.plainFiles(undefined);
      if (service.encryptionKeys.state().nodes.find((node) => node.id === id)?.erasure !== "done") return;
      const { nodes } = await service.clusterStatus();
      const setAside = nodes.find(({ member }) => member.id === id)?.status?.setAside;
      if (setAside === undefined) return; // The node is still counting them.
      // Erasing leaves what a restore has set aside, as the manual says. That can be a surplus copy of a plain file.
      const isExempt = (path: string) => setAside.blobs > 0 && /\/(blobs\/|segments\/|segment-index$)/.test(path);
      for (const { what, bytes } of secrets) {
        const path = disk.find(bytes, isExempt);
        assertCheck("ErasedIsGone", path === undefined, () => `${id} has finished erasing, but ${path} has ${what}`);
      }
      searched.add(process);
      world.coverage.count("erased disks searched");
    });
    return searched.has(process);
  }
}
