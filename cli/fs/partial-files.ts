import { createHash, randomBytes } from "node:crypto";
import { readFileSync, readlinkSync, statSync } from "node:fs";
import { open, readdir, rename, rm, stat } from "node:fs/promises";
import { hostname, networkInterfaces, uptime } from "node:os";
import { basename, join } from "node:path";

// A file that is being retrieved lies beside its place until it is whole:
//
//   .deposito-<machine>-<process>-<random>.part                   a piece of a file
//   .deposito-<machine>-<process>-<random>-<place>-<bytes>.part   a whole one: digests of its name here, and of all its bytes
//
// What an interrupted command has left of a large file is gone on with by the next one for the same place, and removed after a
// day; the rest is removed by the next command that comes by. Former releases named neither machine nor process.

const partialNamePattern = /^\.deposito-(?:([0-9a-f]{8})-(\d+)-)?[0-9a-f]{16}(?:-([0-9a-f]{8})-([0-9a-f]{16}))?\.part$/;
/** Less than this is here again in a moment. */
const minResumableBytes = 8 * 1024 * 1024;
const retentionMs = 24 * 60 * 60_000;
/** A retrieval that this machine cannot see is over after so long without a byte. */
const abandonedAfterMs = 10 * 60_000;

/** The beginning of a file that another command has left. */
export interface PartialFile {
  readonly path: string;
  readonly sizeBytes: number;
  /** Whether it is of the file with this digest. */
  matchesDigest(sha256: string): boolean;
}

/** Random for this process, so that its files need no more of it. */
const processNonce = randomBytes(4).toString("hex");
let sequence = 0;

/** A name that does not depend on the file's own, which may have the maximal length. `sha256` is of the whole file for `targetPath`. */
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

/** Whether a later command shall go on with what is there of it. */
export function isResumable(path: string): boolean {
  const isWhole = partialNamePattern.exec(basename(path))?.[3] !== undefined;
  return isWhole && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) >= minResumableBytes;
}

/** Removes it unless its retrieval may be under way, or can be gone on with. */
export async function removeIfAbandoned(folder: string, name: string): Promise<void> {
  const [, ownerId, pid] = partialNamePattern.exec(name) ?? [];
  const path = join(folder, name);
  const isThisMachine = ownerId === machineId();
  if (isThisMachine && isRunning(Number(pid))) return;
  const isAbandoned = (isThisMachine && !isResumable(path)) || (await idleMsOf(path)) > retentionMs;
  if (isAbandoned) await rm(path, { force: true }).catch(() => undefined); // of another user, or on a disk that is only read
}

/** Does that in a folder; answers the names that are left. */
export async function cleanUpPartials(folder: string): Promise<string[]> {
  const names = (await readdir(folder).catch(() => [])).filter(isPartialName);
  for (const name of names) await removeIfAbandoned(folder, name);
  return names;
}

/** Takes what was left for a place, if its own command is over: of several that want it, one gets it. */
export async function claimPartial(
  folder: string,
  names: readonly string[],
  targetPath: string,
): Promise<PartialFile | undefined> {
  if (names.length === 0) return undefined;
  // Nothing that was written before this system was started is still being retrieved.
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
      // Another command was faster, or it is of another user, as after `sudo`.
    }
  }
  return undefined;
}

function hashName(targetPath: string): string {
  return createHash("sha256").update(basename(targetPath)).digest("hex").slice(0, 8);
}

/** How long nothing was written to it; 0 if it is gone. */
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

/** Where process ids mean the same: machines may share a name, and containers of one host have their own. */
function machineId(): string {
  cachedMachineId ??= createHash("sha256")
    .update([hostname(), bootId(), pidNamespace()].join(" "))
    .digest("hex")
    .slice(0, 8);
  return cachedMachineId;
}

/** What no other machine has; elsewhere than on Linux its first network address. */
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
