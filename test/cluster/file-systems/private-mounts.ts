/** Real file systems that only one test sees. They need root. */

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { until } from "../../support/until.ts";

/** A mount namespace and a temporary folder. The mounts and their loop devices go with the last process in it. */
export interface PrivateMounts extends AsyncDisposable {
  readonly folder: string;
  /** Runs the command that follows it in the namespace. */
  readonly enter: readonly string[];
  run(...command: readonly string[]): string;
}

export async function privateMounts(): Promise<PrivateMounts> {
  const holder = spawn("unshare", ["--mount", "--propagation", "private", "sh", "-c", "echo && exec cat"]);
  const ended = once(holder, "close");
  await Promise.race([once(holder.stdout, "data"), ended]);
  if (holder.exitCode !== null) throw new Error("a mount namespace is not permitted");
  const folder = mkdtempSync(join(tmpdir(), "deposito-mounts-"));
  const resource = {
    killAll: () => void holder.kill("SIGKILL"),
    // Removing a mount point from outside also detaches its mount, which ends a FUSE daemon.
    removeFolder: () => rmSync(folder, { recursive: true, force: true }),
  };
  cleanUpOnExit(resource);
  const target = ["--target", `${holder.pid}`, "--mount"];
  return {
    folder,
    enter: ["nsenter", ...target],
    run: (...command) => execFileSync("nsenter", [...target, ...command], { encoding: "utf8", stdio: "pipe" }).trim(),
    async [Symbol.asyncDispose]() {
      resource.killAll();
      await ended;
      cancelCleanup(resource);
      resource.removeFolder();
    },
  };
}

/** The skip reason for a test that needs `mount` to succeed; false if it can run. */
export async function whyNotMounted(mount: (mounts: PrivateMounts) => unknown): Promise<string | false> {
  try {
    await using mounts = await privateMounts();
    mount(mounts);
    return false;
  } catch (error) {
    return `NOT RUN: cannot mount this file system here: ${String(error).replaceAll("\n", " ")}`;
  }
}

export interface LoopDisk {
  readonly path: string;
  /** Mounts the disk again with only what had reached the device. No process may be using it. */
  losePageCache(): Promise<void>;
}

export function mountLoopDisk(mounts: PrivateMounts, type: string): LoopDisk {
  const path = join(mounts.folder, "disk");
  const [image, copy] = [`${path}.image`, `${path}.copy`];
  const mount = () => mounts.run("mount", "-t", type, "-o", "loop", image, path);
  mkdirSync(path);
  mounts.run("truncate", "--size", "1G", image);
  mounts.run(`mkfs.${type}`, "-q", image);
  mount();
  return {
    path,
    async losePageCache() {
      const device = basename(mounts.run("findmnt", "--noheadings", "--output", "SOURCE", path));
      const read = (name: string) => readFileSync(`/sys/block/${device}/${name}`, "utf8");
      // A copy that overlaps the kernel's writeback would show a state that the device never had.
      await until("the device is idle for a whole copy", () => {
        const before = read("stat");
        mounts.run("cp", "--sparse=always", image, copy);
        return !/[1-9]/.test(read("inflight")) && read("stat") === before;
      });
      mounts.run("umount", path);
      renameSync(copy, image);
      mount();
    },
  };
}
