/** A small real file system that tests can fill on demand. */

import { type ChildProcessByStdio, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync, type StatsFs, statfsSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { cancelCleanup, cleanUpOnExit } from "./exit-cleanup.ts";

/** A private, resizable tmpfs. */
export interface SmallDisk {
  /** Accessible to every process of this user while the disk exists. */
  readonly path: string;
  /** Resizes the disk at once so that about `freeBytes` are left, whatever it contains. */
  fill(freeBytes: number): void;
  /** Leaves about this many free inodes, however many bytes are free. */
  fillInodes(freeInodes: number): void;
  /** Restores the original size and inode count. */
  free(): void;
  /** The disk and its content disappear once no process uses it. */
  close(): Promise<void>;
}

/** The arguments that create a disk's namespace, and those that enter it. */
interface Namespace {
  readonly unshare: readonly string[];
  readonly nsenter: readonly string[];
}

/** The first needs no privileges, but a kernel that allows unprivileged user namespaces. The second needs root. */
const namespaces: readonly Namespace[] = [
  {
    unshare: ["--user", "--map-root-user", "--mount"],
    nsenter: ["--user", "--mount", "--preserve-credentials"],
  },
  { unshare: ["--mount"], nsenter: ["--mount"] },
];
const fillAttempts = 5;
const totalInodes = 100_000;

/**
 * Mounts a disk in a mount namespace that one small process keeps alive. The rest of the machine never sees the mount,
 * and the disk disappears however this process exits.
 *
 *   unshare ─► mount tmpfs on …/deposito-disk-x ─► cat, until its stdin closes
 *                        ▲
 *   all others: /proc/<cat>/root/…/deposito-disk-x
 *
 * @throws if this machine allows neither kind of namespace, with both errors.
 */
export async function openSmallDisk(sizeMiB: number): Promise<SmallDisk> {
  const failures: string[] = [];
  for (const namespace of namespaces) {
    const mountPoint = mkdtempSync(join(tmpdir(), "deposito-disk-"));
    try {
      return await open(namespace, mountPoint, sizeMiB);
    } catch (error) {
      rmSync(mountPoint, { recursive: true });
      failures.push(String(error));
    }
  }
  throw new Error(failures.join("; "));
}

/** The skip reason for tests that need a small disk; false if they can run. */
export async function whyNoSmallDisk(): Promise<string | false> {
  try {
    await (await openSmallDisk(1)).close();
    return false;
  } catch (error) {
    return `NOT RUN: cannot mount a file system here: ${String(error)}`;
  }
}

async function open(namespace: Namespace, mountPoint: string, sizeMiB: number): Promise<SmallDisk> {
  const fullSize = `size=${sizeMiB}m,nr_inodes=${totalInodes}`;
  const script = `mount -t tmpfs -o ${fullSize} tmpfs "$0" && echo mounted && exec cat`;
  const holder = spawn("unshare", [...namespace.unshare, "sh", "-c", script, mountPoint], {
    stdio: ["pipe", "pipe", "pipe"],
  });
  const ended = new Promise<void>((resolve) => holder.on("close", () => resolve()));
  await mounted(holder);
  // A failing test may leave the disk open, and that must not keep this process alive.
  const pipes = [holder.stdin, holder.stdout, holder.stderr] as readonly (Readable | Writable)[] as readonly Socket[];
  for (const each of [holder, ...pipes]) each.unref();
  const resource = {
    killAll: () => void holder.kill("SIGKILL"),
    removeFolder: () => rmSync(mountPoint, { recursive: true, force: true }),
  };
  cleanUpOnExit(resource);
  const path = `/proc/${holder.pid}/root${mountPoint}`;
  const enter = ["--target", `${holder.pid}`, ...namespace.nsenter];
  // Give the type and the source explicitly, or mount looks them up in files that may not be readable.
  const remount = (options: string) => {
    const mount = ["mount", "-t", "tmpfs", "-o", `remount,${options}`, "tmpfs", mountPoint];
    execFileSync("nsenter", [...enter, ...mount], { stdio: "ignore" });
  };
  /** Shrinking fails if concurrent writes have already exceeded the new size, so measure again and retry. */
  const shrink = (options: (disk: StatsFs) => string) => {
    for (let attempt = 1; ; attempt++) {
      try {
        remount(options(statfsSync(path)));
        return;
      } catch (error) {
        if (attempt === fillAttempts) throw error;
      }
    }
  };
  return {
    path,
    fill: (freeBytes) =>
      shrink(({ blocks, bfree, bsize }) => `size=${Math.max(bsize, (blocks - bfree) * bsize + freeBytes)}`),
    fillInodes: (freeInodes) => shrink(({ files, ffree }) => `nr_inodes=${files - ffree + freeInodes}`),
    free: () => remount(fullSize),
    close: async () => {
      holder.ref();
      holder.stdin.end();
      await ended;
      cancelCleanup(resource);
      resource.removeFolder();
    },
  };
}

/** Resolves once the holder process reports the mount. @throws if it exits first, with its stderr. */
function mounted(holder: ChildProcessByStdio<Writable, Readable, Readable>): Promise<void> {
  return new Promise((resolve, reject) => {
    let output = "";
    holder.stderr.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    holder.stdout.once("data", () => resolve());
    holder.on("error", reject);
    holder.on("close", (code) => reject(new Error(output.trim() || `unshare exited with ${code}`)));
  });
}
