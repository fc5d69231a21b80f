/** Reads whole volumes into plain values, and damages files. */

import assert from "node:assert/strict";
import { buffer } from "node:stream/consumers";
import * as fc from "fast-check";
import type { StoredObject, StoredVersion } from "../../../node/minio-import/format/types.ts";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import { type Problem, UnreadableError } from "../../../node/minio-import/problems.ts";
import { masterKey } from "../support/encrypted-files.ts";

/** The objects of one bucket by key, and everything that was reported. */
export async function scan(
  directories: readonly string[],
  bucket: string,
  prefix?: string,
): Promise<{ objects: Map<string, StoredObject>; keys: string[]; problems: Problem[] }> {
  const problems: Problem[] = [];
  const report = (problem: Problem) => void problems.push(problem);
  const volume = await openVolume(directories, report, masterKey);
  const found = await Array.fromAsync(volume.objects(bucket, report, prefix));
  const objects = new Map(found.map((object) => [object.key, object]));
  return { objects, keys: found.map(({ key }) => key).sort(), problems };
}

export function bytesOf(version: StoredVersion): Promise<Buffer> {
  return buffer(version.read());
}

/** Each version's text, `marker`, or the kind of its problem. */
export function contentsOf(object: StoredObject | undefined): Promise<string[]> {
  return Promise.all(
    (object?.versions ?? []).map(
      async (version) => version.unreadable?.kind ?? (version.isMarker ? "marker" : String(await bytesOf(version))),
    ),
  );
}

/** The file cut short, or with bits of one byte flipped. */
export function damages(file: Buffer): fc.Arbitrary<Buffer> {
  const offsets = fc.noBias(fc.nat(file.length - 1));
  const flipped = fc
    .tuple(offsets, fc.integer({ min: 1, max: 255 }))
    .map(([offset, bits]) => Buffer.from(file).fill(file.readUInt8(offset) ^ bits, offset, offset + 1));
  return fc.oneof(
    offsets.map((offset) => file.subarray(0, offset)),
    flipped,
  );
}

/** The chunks are all of `expected`, or a start of it followed by an `UnreadableError`. Returns whether they are all. */
export async function assertOnlyTrueBytes(chunks: AsyncIterable<Uint8Array>, expected: Buffer): Promise<boolean> {
  let offset = 0;
  try {
    for await (const chunk of chunks) {
      assert.ok(expected.subarray(offset, offset + chunk.length).equals(chunk), `wrong bytes after ${offset}`);
      offset += chunk.length;
    }
  } catch (error) {
    if (error instanceof UnreadableError) return false;
    throw error;
  }
  assert.equal(offset, expected.length);
  return true;
}
