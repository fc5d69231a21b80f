import type { BlobId } from "../../../node/base/ids.ts";
import { extentsOf, flattenLinked, isIntact } from "../../support/encoded-replica.ts";
import { indexKeyOf, isRemoved, lastRecordOf, removedIn } from "../../support/segment-records.ts";
import type { SimulatedDisk } from "../disk/simulated-disk.ts";

/** Where the bytes of a copy lie. */
export interface CopyLocation {
  readonly path: string;
  readonly offsetBytes: number;
  /** Of header, bytes and table. */
  readonly lengthBytes: number;
}

/** What does not count as a copy. */
export interface Exclusions {
  /** A file that counts as gone. */
  readonly without?: string | undefined;
  /** Copies that the node had removed, by `locationKey`: its index forgets that with the segment of the last one. */
  readonly removed?: ReadonlySet<string>;
}

/**
 * Where a copy of the blob lies below `folder` with every byte as it was written, though the node's index may not know of it; undefined:
 * nowhere, or it was removed.
 */
export function findIntactCopy(
  disk: SimulatedDisk,
  folder: string,
  blobId: BlobId,
  { without, removed }: Exclusions = {},
): CopyLocation | undefined {
  const path = `${folder}/blobs/${blobId.slice(0, 2)}/${blobId}`;
  const read = (file: string) => (file === without ? undefined : disk.visibleFile(file));
  const bytes = read(path);
  if (bytes !== undefined && isIntact(flattenLinked(bytes, (name) => read(`${path}.links/${name}`))))
    return { path, offsetBytes: 0, lengthBytes: bytes.length };
  const key = indexKeyOf(blobId);
  const removal = removedIn(key, disk.rowOf(`${folder}/segment-index`, key));
  for (const segment of disk.filesIn(`${folder}/segments`).toReversed()) {
    const content = segment === without ? undefined : disk.visibleFile(segment);
    const last = content && lastRecordOf(content, blobId);
    if (content === undefined || last === undefined) continue;
    const { offsetBytes, lengthBytes } = last;
    const location = { path: segment, offsetBytes, lengthBytes };
    if (isRemoved(location, removal) || removed?.has(locationKey(location)) === true) return undefined;
    return isIntact(content.subarray(offsetBytes, offsetBytes + lengthBytes)) ? location : undefined;
  }
  return undefined;
}

/** Where the bytes of the linked copy at `path` lie; none for any other copy. */
export function extentLocations(disk: SimulatedDisk, path: string): readonly CopyLocation[] {
  const extents = extentsOf(disk.visibleFile(path) ?? Buffer.alloc(0)) ?? [];
  return extents.map(({ name, ...bytes }) => ({ path: `${path}.links/${name}`, ...bytes }));
}

/** Whether a copy in a file of its own outlives a power cut, with the extents of a linked one. */
export function isDurableCopy(disk: SimulatedDisk, path: string): boolean {
  const isDurable = ({ path: file, offsetBytes, lengthBytes }: CopyLocation) => {
    const [durable, visible] = [disk.durableFile(file), disk.visibleFile(file)].map((bytes) =>
      bytes?.subarray(offsetBytes, offsetBytes + lengthBytes),
    );
    return durable?.length === lengthBytes && visible?.equals(durable) === true;
  };
  return disk.isDurable(path) && extentLocations(disk, path).every(isDurable);
}

/** The blob that a file below `blobs/` belongs to. */
export function blobOfFile(path: string): BlobId {
  return /([^/]*?)(?:\.links\/[^/]*)?$/.exec(path)?.[1] as BlobId;
}

export function locationKey({ path, offsetBytes }: CopyLocation): string {
  return `${path}:${offsetBytes}`;
}
