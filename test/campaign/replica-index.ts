import { type LocatedReplica, locateReplicas, readHeader } from "../support/replicas-on-disk.ts";

/** Where a node keeps which bytes. A header is read once: what lies in a replica's place never changes, unless by damage. */
export class ReplicaIndex {
  readonly #dataDir: string;
  /** By place. */
  #digestByLocation: ReadonlyMap<string, string> = new Map();
  /** By digest. */
  #replicaByDigest: ReadonlyMap<string, LocatedReplica> = new Map();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** A replica with this digest in its header, of those there were at the last `refresh`. */
  replicaOf(sha256: string): LocatedReplica | undefined {
    return this.#replicaByDigest.get(sha256);
  }

  /** Of every replica there was at the last `refresh`, what its header says. */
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
