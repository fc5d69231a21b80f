/**
 * Describes a file in a downloaded archive. Anyone who may add a file chooses its name and its mode, so both are made
 * safe for unpacking first.
 */

import { isFolder } from "../tar/format.ts";

export interface ArchiveEntry {
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** As for `chmod`. */
  readonly mode: number;
}

export interface StoredFile {
  /** The name without the prefix that the archive leaves out. */
  readonly name: string;
  readonly sizeBytes: number;
  /** When the cluster stored the bytes. */
  readonly storedMs: number;
  readonly sourceModifiedAt?: string | undefined;
  readonly sourceMode?: string | undefined;
}

export function archiveEntryOf(file: StoredFile): ArchiveEntry {
  const { name, sizeBytes, storedMs, sourceModifiedAt, sourceMode = "0644" } = file;
  return {
    // Escape the final `/` of a file that has bytes, because tar and unzip take such a name for a folder. unzip would
    // drop the bytes, and GNU tar would parse them as further entries.
    name: sizeBytes > 0 ? name.replace(/\/$/, "%2F") : name,
    sizeBytes,
    // The cluster's own timestamp is cut to whole seconds. Its fraction is of no use, and would need an extra header (a
    // pax record) in a tar archive.
    modifiedMs: sourceModifiedAt === undefined ? Math.floor(storedMs / 1000) * 1000 : Date.parse(sourceModifiedAt),
    mode: modeOf(sourceMode, isFolder(file)),
  };
}

/**
 * Keeps only the permission bits, because root would unpack a setuid file as setuid root. A folder is made searchable
 * for everyone who may read it, and writable for its owner.
 */
function modeOf(sourceMode: string, isDirectory: boolean): number {
  const mode = Number.parseInt(sourceMode, 8) & 0o777;
  return isDirectory ? mode | 0o700 | ((mode & 0o044) >> 2) : mode;
}
