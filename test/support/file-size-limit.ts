/** Simulates a full disk with a file size limit, which needs neither privileges nor a separate file system. */

import { execFileSync } from "node:child_process";
import type { ClusterMember } from "./cluster-member.ts";
import { lacks } from "./needs.ts";

/** Larger than a node's log output in a test, but smaller than its data files. */
export const fileLimitBytes = 128 << 10;

/** The skip reason for tests that need the limit; false if they can run. */
export const whyNoFileSizeLimit = lacks("prlimit");

/** From now on, the kernel fails the node's writes beyond the limit with EFBIG, much as on a full disk. */
export function limitFileSize(member: ClusterMember): void {
  execFileSync("prlimit", ["--pid", String(member.pid), `--fsize=${fileLimitBytes}:`]);
}
