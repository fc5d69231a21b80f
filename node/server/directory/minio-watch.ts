/**
 * Notices a MinIO that goes on writing to a directory that has been imported, as one in another container may.
 *
 * Nothing but `minioStamp` is read until MinIO changes that. Its housekeeping does so too, and it keeps no record of
 * what it writes. So a change only starts a search for the folder of an object or a setting that is newer than this start.
 */

import { lstatSync, opendirSync } from "node:fs";
import { join, relative } from "node:path";
import type { Clock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import { minioFolder, minioStamp } from "./minio-state.ts";

const pollMs = 2000;
/** A search takes this share of the time, however many objects there are. */
const [workMs, pauseMs] = [5, 45];
/** Leaves out temporary credentials, which each sign-in to MinIO's console makes. */
const identityFolders = ["users", "groups", "policies", "service-accounts", "policydb/users", "policydb/groups"];

interface WatchOptions {
  readonly root: string;
  /** The `minioStamp` of the last comparison with MinIO's content. */
  readonly stamp: string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class MinioWatch implements AsyncDisposable {
  readonly #options: WatchOptions;
  readonly #sinceMs: number;
  readonly #stop = new AbortController();
  readonly #running: Promise<unknown>;
  #alert: NodeAlert | undefined;

  constructor(options: WatchOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.wallMs();
    // The top folders show many writes, and must not wait for a long search below them.
    const watches = [0, Infinity].map((depth) => this.#watch(depth));
    this.#running = Promise.all(watches).catch((error: unknown) => {
      if (this.#stop.signal.aborted) return;
      this.#stop.abort();
      options.logger.warn({ error: String(error) }, "cannot watch the imported files: the next start compares them");
    });
  }

  /** Stays until the next start, which compares MinIO's content, or until its files are removed. */
  get alert(): NodeAlert | undefined {
    return this.#alert;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #watch(depth: number): Promise<void> {
    const { root, logger } = this.#options;
    let searched = this.#options.stamp;
    let written: string | undefined;
    for (;;) {
      // Without a stamp, MinIO's files are removed, or were imported without `.minio.sys`. It may still start on them.
      const stamp = await minioStamp(root);
      if (stamp === undefined) [written, this.#alert] = [undefined, undefined];
      // A finding counts only after this look at the stamp, because the removal of MinIO's files changes them too.
      if (written !== undefined && this.#alert === undefined) {
        this.#alert = alertOf(root, written);
        logger.error(this.#alert.message);
      }
      if (stamp !== undefined && stamp !== searched && this.#alert === undefined) written = await this.#search(depth);
      searched = stamp;
      await this.#pause(pollMs);
    }
  }

  async #search(depth: number): Promise<string | undefined> {
    const { root, clock } = this.#options;
    let pauseAtMs = clock.monotonicMs() + workMs;
    for (const top of topFolders(root))
      for (const [path, modifiedAtMs] of foldersFrom(top, depth)) {
        if (modifiedAtMs > this.#sinceMs) return path;
        if (clock.monotonicMs() < pauseAtMs) continue;
        await this.#pause(pauseMs);
        pauseAtMs = clock.monotonicMs() + workMs;
      }
    return undefined;
  }

  async #pause(delayMs: number): Promise<void> {
    await sleep(this.#options.clock, delayMs, this.#stop.signal);
    this.#stop.signal.throwIfAborted();
  }
}

function alertOf(root: string, written: string): NodeAlert {
  const folder = relative(root, written).slice(0, 200);
  const message =
    `MinIO has written to ${root} since the import, in ${JSON.stringify(folder)}, and ` +
    "deposito does not serve that. Stop MinIO. deposito import --remove-minio --dry-run with this server's directories " +
    "names what only MinIO has. Then start the server once with --import-skip changes";
  return { code: "minio-still-writes", path: root, folder, message };
}

function* topFolders(root: string): Generator<string> {
  const [buckets, identities] = [join(root, minioFolder, "buckets"), join(root, minioFolder, "config/iam")];
  for (const name of identityFolders) yield join(identities, name);
  for (const name of subfolders(buckets))
    if (!name.startsWith(".")) yield* [join(root, name), join(buckets, name, ".metadata.bin")];
}

/** Each write or deletion of a key changes the time of its own folder, or of the one above. */
function* foldersFrom(path: string, depth: number): Generator<readonly [path: string, modifiedAtMs: number]> {
  const stats = unlessUnreadable(() => lstatSync(path));
  if (stats === undefined) return;
  yield [path, stats.mtimeMs];
  if (depth > 0) for (const name of subfolders(path)) yield* foldersFrom(join(path, name), depth - 1);
}

function* subfolders(path: string): Generator<string> {
  const folder = unlessUnreadable(() => opendirSync(path));
  const next = () => unlessUnreadable(() => folder?.readSync());
  try {
    for (let entry = next(); entry; entry = next()) if (entry.isDirectory()) yield entry.name;
  } finally {
    folder?.closeSync();
  }
}

/** MinIO may delete a folder at any time, or make one that this user may not read. The time of the one above shows it. */
function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
