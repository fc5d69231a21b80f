import type { BlobId } from "../../node/base/ids.ts";
import { extentsOf, inOneFile, isIntact } from "../support/encoded-replica.ts";
import { indexKeyOf, isCovered, lastRecordOf, removedIn } from "../support/segment-records.ts";
import type { SimulatedDisk } from "./disk/simulated-disk.ts";

/** Where the bytes of a copy lie. */
export interface CopyPlace {
  readonly path: string;
  readonly offsetBytes: number;
  /** Of header, bytes and table. */
  readonly lengthBytes: number;
}

/** What does not count as a copy. */
export interface Except {
  /** A file that counts as gone. */
  readonly without?: string | undefined;
  /** Copies that the node had removed, by `placeKey`: its index forgets that with the segment of the last one. */
  readonly removed?: ReadonlySet<string>;
}

/**
 * Where a copy of the blob lies below `folder` with every byte as it was written, though the node's index may not know of it; undefined:
 * nowhere, or it was removed.
 */
export function goodCopyOn(
  disk: SimulatedDisk,
  folder: string,
  blobId: BlobId,
  { without, removed }: Except = {},
): CopyPlace | undefined {
  const path = `${folder}/blobs/${blobId.slice(0, 2)}/${blobId}`;
  const read = (file: string) => (file === without ? undefined : disk.visibleFile(file));
  const bytes = read(path);
  if (bytes !== undefined && isIntact(inOneFile(bytes, (name) => read(`${path}.links/${name}`))))
    return { path, offsetBytes: 0, lengthBytes: bytes.length };
  const key = indexKeyOf(blobId);
  const removal = removedIn(key, disk.rowOf(`${folder}/segment-index`, key));
  for (const segment of disk.filesIn(`${folder}/segments`).toReversed()) {
    const content = segment === without ? undefined : disk.visibleFile(segment);
    const last = content && lastRecordOf(content, blobId);
    if (content === undefined || last === undefined) continue;
    const { offsetBytes, lengthBytes } = last;
    const place = { path: segment, offsetBytes, lengthBytes };
    if (isCovered(place, removal) || removed?.has(placeKey(place)) === true) return undefined;
    return isIntact(content.subarray(offsetBytes, offsetBytes + lengthBytes)) ? place : undefined;
  }
  return undefined;
}

/** Where the bytes of the linked copy at `path` lie; none for any other copy. */
export function extentPlaces(disk: SimulatedDisk, path: string): readonly CopyPlace[] {
  const extents = extentsOf(disk.visibleFile(path) ?? Buffer.alloc(0)) ?? [];
  return extents.map(({ name, ...bytes }) => ({ path: `${path}.links/${name}`, ...bytes }));
}

/** Whether a copy in a file of its own outlives a power cut, with the extents of a linked one. */
export function isDurableCopy(disk: SimulatedDisk, path: string): boolean {
  const isDurable = ({ path: file, offsetBytes, lengthBytes }: CopyPlace) => {
    const [durable, visible] = [disk.durableFile(file), disk.visibleFile(file)].map((bytes) =>
      bytes?.subarray(offsetBytes, offsetBytes + lengthBytes),
    );
    return durable?.length === lengthBytes && visible?.equals(durable) === true;
  };
  return disk.isDurable(path) && extentPlaces(disk, path).every(isDurable);
}

/** The blob that a file below `blobs/` belongs to. */
export function blobOfFile(path: string): BlobId {
  return /([^/]*?)(?:\.links\/[^/]*)?$/.exec(path)?.[1] as BlobId;
}

export function placeKey({ path, offsetBytes }: CopyPlace): string {
  return `${path}:${offsetBytes}`;
}
