/**
 * What a test may need besides Node and `sh`. Each function returns a value for the option `skip`: false if the test can
 * run, or else a reason that starts with `NOT RUN`, which `.ci/run` lists.
 */

import { spawnSync } from "node:child_process";
import { accessSync, constants } from "node:fs";

/** For a test that runs these programs from the `PATH`. */
export function lacks(...programs: readonly string[]): string | false {
  const missing = programs.find((program) => spawnSync("sh", ["-c", 'command -v "$0"', program]).status !== 0);
  return missing !== undefined && `NOT RUN: there is no ${missing}`;
}

/** For a test that needs something of Linux, such as `/proc`. */
export function lacksLinux(feature: string): string | false {
  return process.platform !== "linux" && `NOT RUN: needs Linux for ${feature}`;
}

/** For a test that mounts a file system in user space. */
export function lacksFuse(): string | false {
  try {
    accessSync("/dev/fuse", constants.R_OK | constants.W_OK);
    return false;
  } catch {
    return "NOT RUN: this account cannot open /dev/fuse";
  }
}

/** The `tar` of macOS and that of BusyBox have other options, and write other entries. */
export function lacksGnuTar(): string | false {
  const { status, stdout } = spawnSync("tar", ["--version"], { encoding: "utf8" });
  return !(status === 0 && stdout.includes("GNU tar")) && "NOT RUN: there is no GNU tar";
}
