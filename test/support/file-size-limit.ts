import { execFileSync } from "node:child_process";
import type { ClusterMember } from "./cluster-member.ts";

// The form of a full disk that needs neither privileges nor a file system of its own.

/** More than a node logs in a test, less than its files take. */
export const fileLimitBytes = 128 << 10;

/** Why no writes can be refused on this machine; false: they can. */
export const whyNoFileSizeLimit =
  process.platform === "linux" ? false : "NOT RUN: only Linux limits the files of a process that runs";

/** From now on the kernel refuses what would make a file of this process larger (EFBIG, as it is with a full disk). */
export function limitFileSize(member: ClusterMember): void {
  execFileSync("prlimit", ["--pid", String(member.pid), `--fsize=${fileLimitBytes}:`]);
}
