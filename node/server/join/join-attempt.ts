/** The random id under which a directory redeems invitations. It is kept in `DIR/.deposito/join-attempt`. */

import { randomBytes } from "node:crypto";
import { mkdir, readFile, rm, rmdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { syncAncestors } from "../../storage/disk/directories.ts";
import { firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { explainAccessError, type ServerLayout } from "../directory/server-directory.ts";

export class JoinAttempt {
  readonly id: string;
  readonly #layout: ServerLayout;
  readonly #wasStored: boolean;
  /** The outermost folder that `store` created. */
  #created: string | undefined;

  private constructor(layout: ServerLayout, stored: string | undefined) {
    this.id = stored ?? randomBytes(16).toString("hex");
    this.#layout = layout;
    this.#wasStored = stored !== undefined;
  }

  /** Continues an earlier attempt if there is one. Writes nothing. */
  static async open(layout: ServerLayout): Promise<JoinAttempt> {
    const text = await readFile(pathOf(layout), "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return "";
      throw explainAccessError(layout, error);
    });
    // A torn file is from a crash before its id was sent.
    return new JoinAttempt(layout, /^[0-9a-f]{32}$/.test(text) ? text : undefined);
  }

  /** Makes the id durable. This also shows that the directory is writable, before the invitation is spent. */
  async store(): Promise<void> {
    if (this.#wasStored) return;
    const layout = this.#layout;
    try {
      this.#created = await firstMissingAncestor(layout.state);
      await mkdir(layout.state, { recursive: true, mode: 0o700 });
      await writeFile(pathOf(layout), this.id, { mode: 0o600, flush: true });
      await syncAncestors(systemDisk, pathOf(layout));
    } catch (error) {
      throw explainAccessError(layout, error);
    }
  }

  /** Undoes `store`. */
  async withdraw(): Promise<void> {
    if (this.#wasStored) return;
    await rm(pathOf(this.#layout));
    const created = this.#created;
    for (let path = this.#layout.state; created !== undefined && path !== dirname(created); path = dirname(path))
      await rmdir(path).catch(() => undefined); // another process may have put something there
  }
}

function pathOf({ state }: ServerLayout): string {
  return join(state, "join-attempt");
}
