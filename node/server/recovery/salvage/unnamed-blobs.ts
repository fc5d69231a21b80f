/** Writes out the blobs that no row of a catalog names, each as a file with the blob's id as its name. */

import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { counted } from "../../../../client/display/counted.ts";
import { DepositoError } from "../../../base/errors.ts";
import type { CatalogView } from "../../../catalog/model/types.ts";
import { readBlob } from "../../../catalog/tables/read-rows.ts";
import { type LockedNode, openStoredBlobs } from "../absent-files.ts";

export async function writeUnnamedBlobs(
  node: LockedNode,
  catalog: CatalogView,
  folder: string,
  report: (line: string) => void,
): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const store = await openStoredBlobs(node);
  if (store === undefined) return report(`${node.self.dataDir} has no blobs`);
  let count = 0;
  try {
    for await (const blobIds of store.blobIds())
      for (const blobId of blobIds.filter((each) => readBlob(catalog, each) === undefined)) {
        node.stop?.throwIfAborted();
        const path = join(folder, blobId);
        try {
          const reader = await store.open(blobId);
          await writeFile(path, reader.read({ start: 0, end: reader.blob.sizeBytes }), { mode: 0o600, flush: true });
          count += 1;
        } catch (error) {
          await rm(path, { force: true });
          if (!(error instanceof DepositoError)) throw error;
          report(`damaged: blob ${blobId} is not written: ${error.message}`);
        }
      }
  } finally {
    await store.close();
  }
  report(`${folder} has the ${counted(count, "blob")} that no file names. Those of encrypted files stay encrypted`);
}
