/**
 * A digest of what clients have written to MinIO. It covers only MinIO's own records, so it does not change with the
 * order of files, a missing disk, MinIO's housekeeping or deposito's release.
 */

import { hash } from "node:crypto";
import { systemBucket } from "./format/disks.ts";
import { asUnreadable } from "./format/files.ts";
import type { StoredObject, Volume } from "./format/types.ts";
import { isPendingDeletion } from "./format/version.ts";

/** Leaves out temporary credentials, which each sign-in to MinIO's console makes. */
const identityFile = /^config\/iam\/(?!sts\/|policydb\/sts-users\/|format\.json$)/;

export class Digest {
  #sum = 0n;

  /** Begins with the settings of the buckets and users. */
  static async ofSettings(volume: Volume): Promise<Digest> {
    const digest = new Digest();
    for await (const file of volume.objects(systemBucket, () => undefined, "config/iam"))
      if (identityFile.test(file.key)) digest.add(file);
    for (const bucket of await volume.buckets()) {
      const file = await volume.object(systemBucket, `buckets/${bucket}/.metadata.bin`).catch(asUnreadable);
      if (file !== undefined && "key" in file) digest.add(file);
    }
    return digest;
  }

  add({ bucket, key, versions }: StoredObject): void {
    // Release 0.5.0 did not read pending deletions, and MinIO completes them by itself.
    const written = versions.filter((version) => !isPendingDeletion(version));
    if (written.length === 0) return;
    const records = written.map(({ id, isMarker, modifiedAtMs, sizeBytes, headers }) => {
      const entries = Object.entries(headers).sort(([a], [b]) => (a < b ? -1 : 1));
      return [id, isMarker, modifiedAtMs, sizeBytes, entries];
    });
    this.#sum ^= BigInt(`0x${hash("sha256", JSON.stringify([bucket, key, records])).slice(0, 32)}`);
  }

  toString(): string {
    return this.#sum.toString(16);
  }
}
