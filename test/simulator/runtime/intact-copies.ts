/** Finds intact copies of blobs by inspecting a simulated disk directly. */

import type { BlobId } from "../../../node/base/ids.ts";
import { extentsOf, flattenLinked, isIntact } from "../../support/encoded-replica.ts";
import { indexKeyOf, isRemoved, lastRecordOf, removedIn } from "../../support/segment-records.ts";
import type { SimulatedDisk } from "../disk/simulated-disk.ts";

export interface CopyLocation {
  readonly path: string;
  readonly offsetBytes: number;
  /** Includes the header, the content and the table. */
  readonly lengthBytes: number;
}

/** What does not count as a copy. */
export interface Exclusions {
  /** A file to ignore. */
  readonly without?: string | undefined;
  /** Copies that the node has removed, and whose removal its index has forgotten, by `locationKey`. */
  readonly removed?: ReadonlySet<string>;
}

/**
 * Finds an intact copy of the blob under `folder`, even if the node's index does not list it. Returns undefined if
 * there is none, or if it was removed.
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

/** The locations of the extents of the linked copy at `path`; empty for any other copy. */
export function extentLocations(disk: SimulatedDisk, path: string): readonly CopyLocation[] {
  const extents = extentsOf(disk.visibleFile(path) ?? Buffer.alloc(0)) ?? [];
  return extents.map(({ name, ...bytes }) => ({ path: `${path}.links/${name}`, ...bytes }));
}

/** Whether a copy in its own file, including any linked extents, would survive a power cut. */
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
