/** Mounts a folder with davfs2. */

import { spawnSync } from "node:child_process";
import { appendFileSync, chmodSync, copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { lacks, lacksFuse } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { runAt, user } from "./store.ts";

export const lacksDavfs2: string | false =
  lacks("mount.davfs") || lacksFuse() || (process.getuid?.() !== 0 && "NOT RUN: needs root to mount with davfs2");

/** Calls `use` with a new mount, whose cache is empty. Unmounting waits for the uploads that davfs2 has put off. */
export async function withMount<Result>(
  t: TestContext,
  { url, caFile }: { readonly url: string; readonly caFile?: string },
  use: (folder: string) => Promise<Result>,
): Promise<Result> {
  const home = temporaryFolder(t);
  const [folder, cache, configuration] = [join(home, "mounted"), join(home, "cache"), join(home, "davfs2.conf")];
  for (const each of [folder, cache]) mkdirSync(each);
  // The daemon runs as the user davfs2.
  chmodSync(home, 0o755);
  chmodSync(cache, 0o775);
  await runAt(home, ["chgrp", "davfs2", cache]);
  // With its default buffer, davfs2 1.6 cannot list a folder on Linux 6.16 or later.
  writeFileSync(configuration, `buf_size 64\ncache_dir ${cache}\n`);
  if (caFile !== undefined) {
    copyFileSync(caFile, join(home, "ca.pem"));
    chmodSync(join(home, "ca.pem"), 0o644);
    appendFileSync(configuration, `trust_ca_cert ${join(home, "ca.pem")}\n`);
  }
  const detach = () => void spawnSync("umount", ["--internal-only", "--lazy", folder]);
  const resource = { killAll: detach, removeFolder: () => undefined };
  cleanUpOnExit(resource);
  try {
    const input = `${user.name}\n${user.password}\n`;
    await runAt(home, ["mount.davfs", url, folder, "-o", `conf=${configuration}`], { input });
    const result = await use(folder);
    await runAt(home, ["umount", folder]);
    return result;
  } finally {
    detach();
    cancelCleanup(resource);
  }
}
