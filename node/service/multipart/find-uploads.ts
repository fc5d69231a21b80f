/** Finds the unfinished S3 multipart uploads to folders, whoever started them. */

import type { ClientId } from "../../base/ids.ts";
import { sortedUploadsFolder, unsortedUploadsFolder, uploadTargetName } from "../../catalog/model/multipart-names.ts";
import type { CatalogReader, FileRecord } from "../../catalog/model/types.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";

/** Yields the uploads' files, including those of uploads that have ended and await their removal. */
export async function* uploadsTo(
  catalog: CatalogReader,
  clientId: ClientId,
  ...folders: readonly string[]
): AsyncGenerator<FileRecord, void> {
  const isInside = (file: FileRecord) => folders.some((folder) => uploadTargetName(file).startsWith(folder));
  for (const prefix of [...folders.map((folder) => sortedUploadsFolder + folder), unsortedUploadsFolder])
    for await (const rows of rangePages({ catalog }, fileRange(clientId, prefix, undefined)))
      yield* rows.map((row) => listedFile(clientId, row)).filter(isInside);
}
