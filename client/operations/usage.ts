/** Adds up the pages of `GET /v1/usage` into the storage totals that `DepositoClient.usage` returns. */

import { markOf } from "../connection/paging.ts";
import type { FolderUsage, UsagePage } from "../wire.ts";

/** The total storage that files use, and the totals of each folder if a delimiter was given. */
export interface Usage extends Omit<UsagePage, "next"> {}

/** Reads and sums all pages. A folder may span several pages. */
export async function sumUsagePages(pages: AsyncIterable<UsagePage>): Promise<Usage> {
  const sum: Omit<Usage, "folders"> = { files: 0, bytes: 0, replicaBytes: 0 };
  const folders = new Map<string, FolderUsage>();
  for await (const page of pages) {
    add(sum, page);
    Object.assign(sum, markOf(page));
    for (const folder of page.folders) {
      const existing = folders.get(folder.prefix);
      if (existing === undefined) folders.set(folder.prefix, { ...folder });
      else addFolder(existing, folder);
    }
  }
  return { ...sum, folders: [...folders.values()] };
}

type Sums = Pick<UsagePage, "files" | "bytes" | "replicaBytes">;

function add<Sum extends Sums>(sum: Sum, { files, bytes, replicaBytes }: Sums): Sum {
  sum.files += files;
  sum.bytes += bytes;
  sum.replicaBytes += replicaBytes;
  return sum;
}

function addFolder(sum: FolderUsage, part: FolderUsage): void {
  add(sum, part).modifiedAt = later(sum.modifiedAt, part.modifiedAt);
  if (part.folderMarkers !== undefined) sum.folderMarkers = (sum.folderMarkers ?? 0) + part.folderMarkers;
}

/** Both timestamps are in UTC and have the same length, so they compare as strings. */
function later(one: string, other: string): string {
  return one > other ? one : other;
}
