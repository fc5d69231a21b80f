import { createHash } from "node:crypto";
import { readdirSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import type { PausedUpload } from "../../client/index.ts";
import { writePrivateFile } from "../profile/private-file.ts";

/** As long as nodes keep an upload that pauses, unless they are configured otherwise. */
const retentionMs = 24 * 60 * 60_000;

interface SavedUpload extends PausedUpload {
  /** Of the file whose bytes it has. */
  readonly identity?: string | undefined;
}

/** Remembers across commands what was interrupted in the middle of being deposited: each in a file of its own, since one Ctrl-C may end many commands. */
export class PausedUploads {
  readonly #folder: string;
  readonly #clientId: string;
  /** The files that were there at the first look, and what was kept since: of thousands that are deposited hardly one was ever interrupted. */
  #fileNames: Set<string> | undefined;

  /** `folder` is where the profiles are. */
  constructor(folder: string, clientId: string) {
    this.#folder = join(folder, "paused-uploads");
    this.#clientId = clientId;
  }

  /**
   * The upload under a name, for one command: it is forgotten here. One that ended without a word is gone on with only from the file of the
   * same `identity`.
   */
  take(name: string, identity?: string): PausedUpload | undefined {
    this.#fileNames ??= new Set(entriesOf(this.#folder));
    if (this.#fileNames.size === 0) return undefined;
    const file = this.#fileOf(name);
    if (!this.#fileNames.delete(basename(file))) return undefined;
    const taken = `${file}.taken-${process.pid}`;
    try {
      renameSync(file, taken); // of several commands one gets it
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
      // Nothing depends on it but time.
    }
  }

  #fileOf(name: string): string {
    return join(this.#folder, createHash("sha256").update(`${this.#clientId} ${name}`).digest("hex"));
  }
}

function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return []; // nothing was ever interrupted, or it cannot be read
  }
}
