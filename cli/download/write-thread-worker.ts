/** The worker of `write-thread.ts`. It writes each file under a temporary name, and never replaces a file. */

import * as fs from "node:fs";
import { parentPort } from "node:worker_threads";

export interface NewFile {
  readonly path: string;
  readonly part: string;
  readonly modifiedMs: number | undefined;
  readonly mode: string | undefined;
}

/** The next bytes of a file. A batch's buffer has the bytes of its pieces back to back. */
export interface Piece {
  readonly file: NewFile;
  sizeBytes: number;
  end: "keep" | "discard" | undefined;
}

export interface Batch {
  readonly buffer: ArrayBuffer;
  readonly pieces: readonly Piece[];
}

/** A cloned error would lose its code. */
interface Failure {
  readonly message: string;
  readonly code: string | undefined;
  readonly syscall: string | undefined;
}

export interface BatchResult {
  readonly buffer: ArrayBuffer;
  /** One for each piece that ends with `keep`. */
  readonly failures: readonly (Failure | undefined)[];
}

/** The descriptor of each unfinished file, or why the rest of its bytes are dropped. */
const unfinished = new Map<string, number | Failure>();

parentPort?.on("message", ({ buffer, pieces }: Batch) => {
  const failures: (Failure | undefined)[] = [];
  let at = 0;
  for (const piece of pieces) {
    const failure = tryWrite(piece, new Uint8Array(buffer, at, piece.sizeBytes));
    at += piece.sizeBytes;
    if (piece.end !== undefined) unfinished.delete(piece.file.part);
    if (piece.end === "keep") failures.push(failure);
  }
  parentPort?.postMessage({ buffer, failures } satisfies BatchResult, [buffer]);
});

function tryWrite({ file, end }: Piece, bytes: Uint8Array): Failure | undefined {
  const { part } = file;
  const known = unfinished.get(part);
  if (typeof known === "object") return known;
  try {
    const fd = known ?? fs.openSync(part, "wx", file.mode ?? 0o666);
    try {
      for (let at = 0; at < bytes.length;) at += fs.writeSync(fd, bytes, at);
    } catch (error) {
      fs.closeSync(fd);
      throw error;
    }
    if (end === undefined) unfinished.set(part, fd);
    else finish(file, fd, end);
    return undefined;
  } catch (error) {
    ifPossible(() => fs.unlinkSync(part));
    const { message, code, syscall } = error as Failure;
    const failure = { message, code, syscall };
    unfinished.set(part, failure);
    return failure;
  }
}

function finish({ path, part, modifiedMs, mode }: NewFile, fd: number, end: Piece["end"]): void {
  if (mode !== undefined) ifPossible(() => fs.fchmodSync(fd, mode));
  if (modifiedMs !== undefined) ifPossible(() => fs.futimesSync(fd, new Date(modifiedMs), new Date(modifiedMs)));
  fs.closeSync(fd);
  if (end === "discard") return fs.unlinkSync(part);
  const existing = fs.lstatSync(path, { throwIfNoEntry: false });
  if (existing !== undefined)
    throw Object.assign(new Error(`${existing.isDirectory() ? "a folder" : "another file"} is at ${path}`), {
      code: "EEXIST",
    });
  fs.renameSync(part, path);
}

function ifPossible(change: () => void): void {
  try {
    change();
  } catch {
    // Some file systems have no permissions or times, and a file that failed may not exist.
  }
}
