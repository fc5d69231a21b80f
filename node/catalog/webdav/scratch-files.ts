/**
 * Keeps what file managers write for themselves out of the trash. There are two kinds of *scratch* file:
 *
 * - An empty file. Finder and Explorer create one before they send the content. The trash does not keep it when it is
 *   replaced, but does when it is deleted, because then it was somebody's empty file.
 * - A *companion*, such as `._report.pdf` or `.DS_Store`. The trash never keeps it.
 *
 * A file is a scratch file from its upload through WebDAV, or never. So nobody can get a document past the trash by
 * giving it a companion's name. These rules belong to level 11, and so do the names.
 */

import { withAttributes } from "../model/attributes.ts";
import { sizeOf } from "../model/seal.ts";
import type { FileAttributes, FileRecord, VersionEnd } from "../model/types.ts";

/** macOS's attributes and view settings, Windows' thumbnails, and the owner files of Office and LibreOffice. */
const companionName = /(?:^|\/)(?:\._[^/]*|\.DS_Store|Thumbs\.db|~\$[^/]*|\.~lock\.[^/]*#)$/;

type NamedBlob = Pick<FileRecord, "name" | "blob" | "attributes">;

/** The attributes of a new version. `mayBeScratch` holds for an upload through WebDAV, and a scratch file that moves. */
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
