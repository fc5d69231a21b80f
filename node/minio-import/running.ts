/**
 * Looks for a MinIO process on these directories. MinIO holds no lock and no open file, so one in another container shows
 * only when it writes (`minioStamp`).
 */

import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import { expandDirectories } from "../server/disks/ellipsis.ts";
import type { Problem } from "./problems.ts";

export function findRunningMinio(directories: readonly string[]): Problem | undefined {
  const own = new Set(directories.flatMap((path) => attempt(() => identityOf(path)) ?? []));
  const pids = attempt(() => readdirSync("/proc"))?.filter((name) => /^\d+$/.test(name)) ?? [];
  const pid = pids.find((each) => attempt(() => directoriesOf(`/proc/${each}`))?.some((id) => own.has(id)));
  if (pid === undefined) return undefined;
  return { kind: "running", subject: `process ${pid}`, reason: "MinIO runs on this directory: stop it" };
}

/** The directories that a MinIO's arguments or variables name, as seen from its own root and working directory. */
function directoriesOf(process: string): readonly string[] {
  const [program = "", ...args] = readFileSync(`${process}/cmdline`, "utf8").split("\0");
  if (!basename(program).startsWith("minio") || !args.includes("server")) return [];
  const variables = attempt(() => readFileSync(`${process}/environ`, "utf8")) ?? "";
  const volumes = /(?:^|\0)MINIO_VOLUMES=([^\0]*)/.exec(variables)?.[1]?.match(/[^\s"']+/g) ?? [];
  // Only the process's own user may read its links.
  const cwd = attempt(() => readlinkSync(`${process}/cwd`));
  const root = cwd === undefined ? "" : `${process}/root`;
  return [...args, ...volumes]
    .flatMap((word) => (word === "" ? [] : (attempt(() => expandDirectories([word])) ?? [])))
    .flatMap((path) => attempt(() => identityOf(root + resolve(cwd ?? "/", path))) ?? []);
}

function identityOf(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev} ${ino}`;
}

/** A process may exit at any time or belong to another user, and most of its arguments are no paths. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
