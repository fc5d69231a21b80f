/**
 * Reads a server's small files through their spares, `lock/spare-NAME`. A spare holds the file's bytes and modification
 * time under a checksum. It lies in the lock's folder, because every release's `reset` deletes that.
 *
 * Operators and earlier releases change the files without the spares, so a difference need not be damage:
 *
 *   the file is missing, a link, or mounted from elsewhere ──► it has no spare
 *   it differs, as no editor would leave it ─────────────────► damaged
 *   it has grown ────────────────────────────────────────────► edited
 *   it differs otherwise, with the same time ────────────────► damaged
 *   it differs otherwise, with another time ─────────────────► edited, unless it is cut off or one byte breaks it
 *
 * An empty `secrets.env` with another time may be either. It is an edit if the environment has all that the file had.
 */

import { lstatSync, readFileSync, type Stats } from "node:fs";
import { basename, dirname, join } from "node:path";
import { hasCode } from "../../base/errors.ts";
import { fieldsOf } from "../../base/json.ts";
import { readEnvironmentFile, readJsonFile } from "../../config/settings-file.ts";
import { decodeCheckedJson, isFileDamage } from "../../storage/disk/checked-json-file.ts";
import type { Variables } from "../settings/variables.ts";

export interface FileCopy {
  readonly bytes: Buffer;
  readonly mtimeMs: number;
}

type Spare = FileCopy | "damaged" | undefined;

export type SparedFile =
  | { readonly type: "unspared" }
  | { readonly type: "changing" }
  | { readonly type: "damaged"; readonly file?: FileCopy; readonly spare: FileCopy }
  | { readonly type: "read"; readonly file: FileCopy; readonly spare: Spare };

export function copyPath(path: string, kind: "spare" | "damaged"): string {
  return join(dirname(path), "lock", `${kind}-${basename(path)}`);
}

/** The bytes to use instead of the file's, if the file is damaged. Needs no lock, and writes nothing. */
export function bytesIfDamaged(path: string): Buffer | undefined {
  return findDamage(path)?.spare.bytes;
}

/** The variables that an environment file had, if something has written it anew and left it empty. */
export function namesIfEmptied(path: string): readonly string[] | undefined {
  const found = findDamage(path);
  if (found?.file?.bytes.length !== 0 || hasSameTime(found.file, found.spare)) return undefined;
  return Object.keys(readEnvironmentFile(path, undefined, found.spare.bytes));
}

/** Whether the file was emptied, and `supplied` has each of its variables. Their values may be newer. */
export function isMovedToEnvironment(path: string, supplied: Variables): boolean {
  return namesIfEmptied(path)?.every((name) => supplied[name] !== undefined) === true;
}

function findDamage(path: string): Extract<SparedFile, { type: "damaged" }> | undefined {
  try {
    const found = compareWithSpare(path);
    return found.type === "damaged" ? found : undefined;
  } catch {
    // The caller reads the file itself, and names the cause.
    return undefined;
  }
}

/** @throws the system's error */
export function compareWithSpare(path: string): SparedFile {
  const before = statOf(path);
  // Secrets that an operator keeps elsewhere must not reach this disk. On overlayfs, only a file shows its device.
  if (!before?.isFile() || before.dev !== statOf(join(dirname(path), "lock", "LOCK"))?.dev) return { type: "unspared" };
  const spare = readSpare(path);
  try {
    const file = { bytes: readFileSync(path), mtimeMs: before.mtimeMs };
    if (statOf(path)?.ctimeMs !== before.ctimeMs) return { type: "changing" };
    if (typeof spare === "object" && isDamaged(path, file, spare)) return { type: "damaged", file, spare };
    return { type: "read", file, spare };
  } catch (error) {
    if (typeof spare === "object" && isFileDamage(error)) return { type: "damaged", spare };
    throw error;
  }
}

export function isParsable(path: string, bytes: Buffer): boolean {
  try {
    (path.endsWith(".json") ? readJsonFile : readEnvironmentFile)(path, undefined, bytes);
    return true;
  } catch (error) {
    if (hasCode(error, "config-invalid")) return false;
    throw error;
  }
}

function statOf(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}

function readSpare(path: string): Spare {
  const spare = copyPath(path, "spare");
  try {
    if (!statOf(spare)?.isFile()) return undefined;
    const { bytes, mtimeMs } = fieldsOf(decodeCheckedJson(readFileSync(spare)));
    if (typeof bytes !== "string" || typeof mtimeMs !== "number") return undefined;
    return { bytes: Buffer.from(bytes, "base64"), mtimeMs };
  } catch (error) {
    return isFileDamage(error) ? "damaged" : undefined;
  }
}

/** Tells damage from an edit. The first rule that applies decides. */
function isDamaged(path: string, file: FileCopy, spare: FileCopy): boolean {
  const { bytes } = file;
  if (bytes.equals(spare.bytes)) return false;
  if (isBlanked(bytes)) return true;
  // A new secret differs in many bits, whereas a new port in a JSON file may differ in one.
  if (path.endsWith(".env") && differsInOneBit(bytes, spare.bytes)) return true;
  // Damage does not add bytes.
  if (bytes.length > spare.bytes.length) return false;
  // An edit would have changed the time.
  if (hasSameTime(file, spare)) return true;

  // The time has changed, but a copy of a damaged file has a new time too. Only the bytes can tell now.
  const changedBytes = bytes.filter((byte, at) => byte !== spare.bytes[at]).length;
  const isCutOff = changedBytes === 0;
  // A file with a syntax error and several changed bytes is an operator's mistake, which its reader reports.
  if (!isParsable(path, bytes)) return isCutOff || changedBytes === 1;
  // An operator may delete the last lines, but does not leave `A=sec` of `A=secret`.
  return isCutOff && isInsideWord(spare.bytes, bytes.length);
}

/** Whether the file is empty, or has a run of zeros that even UTF-16 does not have. */
function isBlanked(bytes: Buffer): boolean {
  return bytes.length === 0 || bytes.includes(Buffer.alloc(4));
}

/** Whether the bytes on both sides of `offset` are visible ASCII characters. */
function isInsideWord(bytes: Buffer, offset: number): boolean {
  return /^[!-~]{2}$/.test(bytes.toString("latin1", offset - 1, offset + 1));
}

/** Tools that restore a time round it, and tar keeps only whole seconds. */
function hasSameTime({ mtimeMs }: FileCopy, spare: FileCopy): boolean {
  return Math.abs(mtimeMs - spare.mtimeMs) < 1 || mtimeMs === 1000 * Math.floor(spare.mtimeMs / 1000);
}

function differsInOneBit(one: Buffer, other: Buffer): boolean {
  if (one.length !== other.length) return false;
  const masks = Array.from(one, (byte, at) => byte ^ other.readUInt8(at)).filter((mask) => mask !== 0);
  return masks.length === 1 && masks.every((mask) => (mask & (mask - 1)) === 0);
}
