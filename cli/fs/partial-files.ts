/**
 * Names, claims and cleans up partial files. A download is written to a partial file next to its target until it is
 * complete:
 *
 *   .deposito-<machine>-<process>-<random>.part                   not resumable, such as a byte range
 *   .deposito-<machine>-<process>-<random>-<target>-<bytes>.part  a whole file: digests of its local name and its bytes
 *
 * A large partial file left by an interrupted command is resumed by the next download to the same target, or deleted
 * after a day. Other leftovers are deleted by the next command that visits the folder. Names written by older releases
 * have no machine or process.
 */

import { createHash, randomBytes } from "node:crypto";
import { readFileSync, readlinkSync, statSync } from "node:fs";
import { open, readdir, rename, rm, stat } from "node:fs/promises";
import { hostname, networkInterfaces, uptime } from "node:os";
import { basename, join } from "node:path";

const partialNamePattern = /^\.deposito-(?:([0-9a-f]{8})-(\d+)-)?[0-9a-f]{16}(?:-([0-9a-f]{8})-([0-9a-f]{16}))?\.part$/;
/** A smaller partial file is not worth keeping: downloading it again is quick. */
const minResumableBytes = 8 * 1024 * 1024;
const retentionMs = 24 * 60 * 60_000;
/** A partial file from another machine counts as abandoned after this long without a write. */
const abandonedAfterMs = 10 * 60_000;

/** The start of a file, left by an interrupted command. */
export interface PartialFile {
  readonly path: string;
  readonly sizeBytes: number;
  /** Whether this is the start of the file with the given digest. */
  matchesDigest(sha256: string): boolean;
}

/** Generated once for each process; a counter makes each name unique. */
const processNonce = randomBytes(4).toString("hex");
let sequence = 0;

/**
 * Returns a new partial file path. It does not include the target's name, which may already have the maximum length.
 * `sha256` is the digest of the whole file for `targetPath`.
 */
export function newPartialPath(folder: string, targetPath?: string, sha256?: string): string {
  const digestSuffix =
    targetPath === undefined || sha256 === undefined ? "" : `-${hashName(targetPath)}-${sha256.slice(0, 16)}`;
  return join(
    folder,
    `.deposito-${machineId()}-${process.pid}-${processNonce}${(sequence++).toString(16).padStart(8, "0")}${digestSuffix}.part`,
  );
}

export function isPartialName(name: string): boolean {
  return partialNamePattern.test(name);
}

/** Whether a partial file is worth keeping for a later command to resume. */
export function isResumable(path: string): boolean {
  const isWhole = partialNamePattern.exec(basename(path))?.[3] !== undefined;
  return isWhole && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) >= minResumableBytes;
}

/** Deletes a partial file unless its download may still be running or can be resumed. */
export async function removeIfAbandoned(folder: string, name: string): Promise<void> {
  const [, ownerId, pid] = partialNamePattern.exec(name) ?? [];
  const path = join(folder, name);
  const isThisMachine = ownerId === machineId();
  if (isThisMachine && isRunning(Number(pid))) return;
  const isAbandoned = (isThisMachine && !isResumable(path)) || (await idleMsOf(path)) > retentionMs;
  // Errors are ignored: the file may belong to another user, or the disk may be read-only.
  if (isAbandoned) await rm(path, { force: true }).catch(() => undefined);
}

/** Deletes the abandoned partial files in a folder. Returns the names of all partial files found. */
export async function cleanUpPartials(folder: string): Promise<string[]> {
  const names = (await readdir(folder).catch(() => [])).filter(isPartialName);
  for (const name of names) await removeIfAbandoned(folder, name);
  return names;
}

/**
 * Claims an abandoned partial file for `targetPath` by renaming it, so that only one of several concurrent commands
 * gets it.
 */
export async function claimPartial(
  folder: string,
  names: readonly string[],
  targetPath: string,
): Promise<PartialFile | undefined> {
  if (names.length === 0) return undefined;
  // A file last written before this system booted cannot belong to a running download.
  const idleLimitMs = Math.min(abandonedAfterMs, 1000 * uptime());
  for (const name of names) {
    const [, ownerId, pid, nameHash, digestPrefix] = partialNamePattern.exec(name) ?? [];
    if (nameHash !== hashName(targetPath) || digestPrefix === undefined) continue;
    const leftoverPath = join(folder, name);
    const isAbandoned =
      ownerId === machineId() ? !isRunning(Number(pid)) : (await idleMsOf(leftoverPath)) > idleLimitMs;
    if (!isAbandoned) continue;
    const path = newPartialPath(folder, targetPath, digestPrefix);
    try {
      await (await open(leftoverPath, "r+")).close();
      await rename(leftoverPath, path);
      return { path, sizeBytes: (await stat(path)).size, matchesDigest: (sha256) => sha256.startsWith(digestPrefix) };
    } catch {
      // Another command claimed the file first, or it belongs to another user, for example after `sudo`.
    }
  }
  return undefined;
}

function hashName(targetPath: string): string {
  return createHash("sha256").update(basename(targetPath)).digest("hex").slice(0, 8);
}

/** Returns the time since the file was last written, or 0 if it does not exist. */
async function idleMsOf(path: string): Promise<number> {
  const { mtimeMs = Number.POSITIVE_INFINITY } = (await stat(path).catch(() => undefined)) ?? {};
  return Math.max(0, Date.now() - mtimeMs);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

let cachedMachineId: string | undefined;

/**
 * Identifies the scope in which process ids are unique. The host name is not enough: machines may share one, and
 * containers have their own process ids.
 */
function machineId(): string {
  cachedMachineId ??= createHash("sha256")
    .update([hostname(), bootId(), pidNamespace()].join(" "))
    .digest("hex")
    .slice(0, 8);
  return cachedMachineId;
}

/** Returns a value unique to this machine: the boot id on Linux, the first MAC address elsewhere. */
function bootId(): string | undefined {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8");
  } catch {
    const addresses = Object.values(networkInterfaces()).flat();
    return addresses.find((address) => address?.internal === false)?.mac;
  }
}

function pidNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/pid");
  } catch {
    return ""; // only Linux has such namespaces
  }
}
