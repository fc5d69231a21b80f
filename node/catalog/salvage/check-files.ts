/**
 * Compares the file rows of a damaged catalog with its blob rows. Each names the other, and they lie far apart. So the
 * blob rows tell the names of lost files, and expose an old file row that a lost deletion has uncovered.
 */

import type { FileRecord } from "../model/types.ts";
import { table } from "../tables/key-space.ts";
import { blobKey, fileKey } from "../tables/keys.ts";
import { blobOfRow, fileOfRow, readBlob, readFile } from "../tables/read-rows.ts";
import { encodeFile } from "../tables/row-codec.ts";
import { isDoubtful, type Remains, rowsIn, tablesRange } from "./remains.ts";

export interface FileFinding {
  /** `doubtful`: its tags, lock or other settings may be earlier ones. `returned`: it may have been deleted too. */
  readonly type: "lost" | "doubtful" | "returned";
  readonly file: Pick<FileRecord, "clientId" | "name" | "blob">;
}

/** Also removes the rows that are known to be outdated, and the public ACLs of those that may be. */
export async function* checkFiles(remains: Remains): AsyncGenerator<FileFinding> {
  const { catalog } = remains;
  for await (const row of rowsIn(catalog, tablesRange(table.file))) {
    if (!isDoubtful(remains, row.key)) continue;
    const file = fileOfRow(row);
    const hasWitness = !isDoubtful(remains, blobKey(file.blob.blobId));
    if (hasWitness && readBlob(catalog, file.blob.blobId)?.name !== file.name) {
      await catalog.write([{ key: row.key, value: undefined }]);
      continue;
    }
    if (file.attributes?.isPublic === true) {
      const attributes = { ...file.attributes, isPublic: undefined };
      await catalog.write([{ key: row.key, value: encodeFile({ ...file, attributes, aclEpoch: undefined }) }]);
    }
    yield { type: hasWitness ? "doubtful" : "returned", file };
  }
  for await (const row of rowsIn(catalog, tablesRange(table.blob))) {
    const file = blobOfRow(row);
    if (!isDoubtful(remains, fileKey(file.clientId, file.name))) continue;
    if (readFile(catalog, file.clientId, file.name)?.blob.blobId !== file.blob.blobId) yield { type: "lost", file };
  }
}
