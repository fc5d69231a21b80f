/** A folder and a local restic repository for it, with restic's default settings. */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { sum } from "../usage.ts";
import { runMeasured } from "./run-measured.ts";

export class Restic implements Disposable {
  readonly #folder: string;

  static async create(parent: string): Promise<Restic> {
    const restic = new Restic(mkdtempSync(join(parent, "restic-")));
    await restic.run("init");
    return restic;
  }

  constructor(folder: string) {
    this.#folder = folder;
  }

  write(name: string, bytes: Uint8Array): void {
    const path = join(this.#folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
  }

  run(...args: readonly string[]) {
    const env = { PATH: process.env["PATH"], RESTIC_PASSWORD: "bench", TZ: "UTC" };
    return runMeasured("restic", ["--repo=repository", "--cache-dir=cache", "--quiet", ...args], {
      cwd: this.#folder,
      env,
    });
  }

  storedBytes(): number {
    const entries = readdirSync(join(this.#folder, "repository"), { recursive: true, withFileTypes: true });
    return sum(entries.map((entry) => (entry.isFile() ? statSync(join(entry.parentPath, entry.name)).size : 0)));
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true });
  }
}
