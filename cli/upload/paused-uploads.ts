/** Saves the state of interrupted uploads on the local disk, so that a later command can resume them. */

import { readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { sha256Of } from "../../client/base/sha256.ts";
import type { PausedUpload } from "../../client/index.ts";
import { writePrivateFile } from "../profile/private-file.ts";

/** Matches the default time for which nodes keep a paused upload. */
const retentionMs = 24 * 60 * 60_000;

interface SavedUpload extends PausedUpload {
  /** The `StableFile.identity` of the file being uploaded. */
  readonly identity?: string | undefined;
}

/** One client's paused uploads. Each has its own state file, because one Ctrl-C may interrupt many commands at once. */
export class PausedUploads {
  readonly #folder: string;
  readonly #clientId: string;
  /**
   * The cached names of the state files. It saves a file system call for each upload, since few were ever interrupted.
   */
  #fileNames: Set<string> | undefined;

  /** `folder` is the folder of the profiles file. */
  constructor(folder: string, clientId: string) {
    this.#folder = join(folder, "paused-uploads");
    this.#clientId = clientId;
  }

  /**
   * Removes and returns the paused upload for `name`, so that only one command resumes it. An upload that was killed
   * before it could pause is returned only if the file's `identity` is unchanged.
   */
  take(name: string, identity?: string): PausedUpload | undefined {
    this.#fileNames ??= new Set(entriesOf(this.#folder));
    if (this.#fileNames.size === 0) return undefined;
    const file = this.#fileOf(name);
    if (!this.#fileNames.delete(basename(file))) return undefined;
    const taken = `${file}.taken-${process.pid}`;
    try {
      renameSync(file, taken); // only one of several concurrent commands succeeds
      const { identity: savedIdentity, ...upload } = JSON.parse(readFileSync(taken, "utf8")) as SavedUpload;
      return upload.begun !== undefined || (savedIdentity !== undefined && savedIdentity === identity)
        ? upload
        : undefined;
    } catch {
      return undefined;
    } finally {
      rmSync(taken, { force: true });
    }
  }

  save(name: string, upload: SavedUpload): void {
    const file = this.#fileOf(name);
    this.#fileNames?.add(basename(file));
    try {
      writePrivateFile(file, JSON.stringify(upload));
      for (const path of readdirSync(this.#folder).map((entry) => join(this.#folder, entry)))
        if (Date.now() - statSync(path).mtimeMs > retentionMs) rmSync(path, { force: true });
    } catch {
      // The saved state is only an optimization.
    }
  }

  #fileOf(name: string): string {
    return join(this.#folder, sha256Of(Buffer.from(`${this.#clientId} ${name}`)));
  }
}

function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return []; // no upload was ever interrupted, or the folder is unreadable
  }
}
