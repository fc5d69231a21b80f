import { type ChildProcessByStdio, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync, type StatsFs, statfsSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { cancelCleanup, cleanUpOnExit } from "./exit-cleanup.ts";

/** A disk of its own in memory, as large as it is told to be. */
export interface SmallDisk {
  /** Where every process of this user finds it, as long as the disk is there. */
  readonly path: string;
  /** Makes it so small that about `freeBytes` are left; at once, however full or empty it is. */
  fill(freeBytes: number): void;
  /** Leaves room for about so many files more, however many bytes are free. */
  fillInodes(freeInodes: number): void;
  /** Gives it its size, and its inodes, back. */
  free(): void;
  /** It goes away with everything on it, once no process uses it any more. */
  close(): Promise<void>;
}

/** What a process that holds such a disk runs in, and how another one gets in there. */
interface Namespace {
  readonly unshare: readonly string[];
  readonly nsenter: readonly string[];
}

/** The first needs no privileges, but a kernel that lets every user make user namespaces; the second needs root. */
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
 * Opens a disk in a mount namespace that one small process holds: the rest of the machine never sees the mount, and however
 * this process ends, the disk ends too.
 *
 *   unshare ─► mount tmpfs on …/deposito-disk-x ─► cat, until its stdin ends
 *                        ▲
 *   all others: /proc/<cat>/root/…/deposito-disk-x
 *
 * @throws where this machine allows neither kind of namespace, with what it said.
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

/** Why this machine has no small disks; false: it has. What a test says that cannot run without. */
export async function whyNoSmallDisk(): Promise<string | false> {
  try {
    await (await openSmallDisk(1)).close();
    return false;
  } catch (error) {
    return `NOT RUN: no file system may be mounted here: ${String(error)}`;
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
  // A test that fails in the middle may leave it behind: it must not keep this process alive.
  const pipes = [holder.stdin, holder.stdout, holder.stderr] as readonly (Readable | Writable)[] as readonly Socket[];
  for (const each of [holder, ...pipes]) each.unref();
  const resource = {
    killAll: () => void holder.kill("SIGKILL"),
    removeFolder: () => rmSync(mountPoint, { recursive: true, force: true }),
  };
  cleanUpOnExit(resource);
  const path = `/proc/${holder.pid}/root${mountPoint}`;
  const enter = ["--target", `${holder.pid}`, ...namespace.nsenter];
  // Type and source are named: without them mount looks for the disk in files that others may not read.
  const remount = (options: string) => {
    const mount = ["mount", "-t", "tmpfs", "-o", `remount,${options}`, "tmpfs", mountPoint];
    execFileSync("nsenter", [...enter, ...mount], { stdio: "ignore" });
  };
  /** A disk cannot become smaller than what was written to it meanwhile: then it is measured again. */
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

/** Resolves once the holder says that the disk is there. @throws when it ends before, with what it said. */
function mounted(holder: ChildProcessByStdio<Writable, Readable, Readable>): Promise<void> {
  return new Promise((resolve, reject) => {
    let output = "";
    holder.stderr.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    holder.stdout.once("data", () => resolve());
    holder.on("error", reject);
    holder.on("close", (code) => reject(new Error(output.trim() || `unshare ended with ${code}`)));
  });
}
