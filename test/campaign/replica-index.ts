/** Finds replicas on a node's disk by digest, so that faults can damage them. */

import { type LocatedReplica, locateReplicas, readHeader } from "../support/replicas-on-disk.ts";

/** Each header is read only once, because the content at a location changes only through damage. */
export class ReplicaIndex {
  readonly #dataDir: string;
  #digestByLocation: ReadonlyMap<string, string> = new Map();
  #replicaByDigest: ReadonlyMap<string, LocatedReplica> = new Map();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** A replica with this digest in its header, as of the last `refresh`. */
  replicaOf(sha256: string): LocatedReplica | undefined {
    return this.#replicaByDigest.get(sha256);
  }

  /** The digest in the header of every replica, as of the last `refresh`. */
  get digests(): readonly string[] {
    return [...this.#digestByLocation.values()];
  }

  async refresh(): Promise<void> {
    const known = this.#digestByLocation;
    const found = new Map<string, string>();
    const replicas = new Map<string, LocatedReplica>();
    for (const replica of await locateReplicas(this.#dataDir)) {
      const { location } = replica;
      const key = `${location.path} ${location.offsetBytes}`;
      const sha = known.get(key) ?? (await readHeader(location))?.sha256;
      if (sha === undefined) continue;
      found.set(key, sha);
      replicas.set(sha, replica);
    }
    this.#digestByLocation = found;
    this.#replicaByDigest = replicas;
  }
}
