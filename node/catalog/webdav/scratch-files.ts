/**
 * Keeps what file managers write for themselves out of the trash. There are two kinds of *scratch* file:
 *
 * - An empty file. Finder and Explorer create one before they send the content. The trash does not keep it when it is
 *   replaced, but does when it is deleted, because then it was somebody's empty file.
 * - A *companion*, such as `._report.pdf` or `.DS_Store`. The trash never keeps it.
 *
 * Only an upload through WebDAV makes a scratch file. So nobody can get a document past the trash by renaming it to a
 * companion's name. The log applies these rules and the names below from level 11 on, so neither may change.
 */

import { withAttributes } from "../model/attributes.ts";
import { sizeOf } from "../model/seal.ts";
import type { FileAttributes, FileRecord, VersionEnd } from "../model/types.ts";

/** macOS's attributes and view settings, Windows' thumbnails, and the owner files of Office and LibreOffice. */
const companionName = /(?:^|\/)(?:\._[^/]*|\.DS_Store|Thumbs\.db|~\$[^/]*|\.~lock\.[^/]*#)$/;

type NamedBlob = Pick<FileRecord, "name" | "blob" | "attributes">;

/**
 * Returns a new version's attributes, with `isScratch` set or cleared. `mayBeScratch` holds for an upload through
 * WebDAV, and for a scratch file that is moved.
 */
export function withScratchFlag(file: NamedBlob, mayBeScratch: boolean): FileAttributes | undefined {
  const isScratch = mayBeScratch && (sizeOf(file) === 0 || companionName.test(file.name));
  return isScratch || file.attributes?.isScratch ? withAttributes(file.attributes, { isScratch }) : file.attributes;
}

export function isCompanion(file: NamedBlob | undefined): boolean {
  return file?.attributes?.isScratch === true && companionName.test(file.name);
}

export function skipsTrash(file: NamedBlob, how: VersionEnd["how"]): boolean {
  return how === "replaced" ? file.attributes?.isScratch === true : isCompanion(file);
}
