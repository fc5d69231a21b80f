/** Times `deposito export` beside `restic restore`. Both read the same files from a backup in a local folder. */

import { execFileSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { markFolder } from "../../node/storage/system/folder-marker.ts";
import { freePorts } from "../../test/support/free-ports.ts";
import { bundled } from "../../test/support/node-bundle.ts";
import { fetchWhenReady } from "../systems/system.ts";
import type { Usage } from "../usage.ts";
import { contentOf, fill, nameOf } from "./files.ts";
import { Restic } from "./restic.ts";
import { runMeasured } from "./run-measured.ts";
import { start } from "./start.ts";

interface Load {
  readonly title: string;
  /** Gives both the same files under `files/`. */
  store(client: DepositoClient, restic: Restic): Promise<void>;
}

const largeCount = 16;
const maxWaitMs = 3_600_000;

export function smallFiles(count: number): Load {
  return {
    title: `${count.toLocaleString("en-US")} small files`,
    async store(client, restic) {
      await fill(client, count);
      for (let number = 0; number < count; number++) restic.write(nameOf(number), contentOf(number));
    },
  };
}

export function largeFiles(totalMiB: number): Load {
  return {
    title: `${totalMiB.toLocaleString("en-US")} MiB in ${largeCount} files`,
    async store(client, restic) {
      for (let number = 0; number < largeCount; number++) {
        const bytes = randomBytes((totalMiB * 2 ** 20) / largeCount);
        restic.write(nameOf(number), bytes);
        await client.put(nameOf(number), bytes, { resumable: false });
      }
    },
  };
}

/** Skips the set-up if an earlier run has left it in `parent`. */
export async function measureExport(parent: string, load: Load) {
  const folder = join(parent, load.title.replaceAll(/\W+/g, "-"));
  const restic = new Restic(folder);
  const [remote, keyFile] = [join(folder, "remote"), join(folder, "recovery-key")];
  const remove = (name: string) => rmSync(join(folder, name), { recursive: true, force: true });
  if (!existsSync(keyFile)) {
    remove(".");
    mkdirSync(folder, { recursive: true });
    const recoveryKey = await backUp(folder, remote, (client) => load.store(client, restic));
    remove("original");
    await restic.run("init");
    await restic.run("backup", "files");
    writeFileSync(keyFile, recoveryKey);
  }
  for (const name of ["exported", "restored"]) remove(name);
  const args = [bundled("main"), "export", `--from-remote=${remote}`, "--to=exported"];
  const env = { HOME: folder, DEPOSITO_RECOVERY_KEY: readFileSync(keyFile, "utf8") };
  const ours = await timed(folder, () => runMeasured(process.execPath, args, { cwd: folder, env }));
  const theirs = await timed(folder, () => restic.run("restore", "latest", "--target=restored"));
  execFileSync("diff", ["-rq", "files", "exported/files"], { cwd: folder, stdio: "inherit" });
  for (const name of ["exported", "restored"]) remove(name);
  return { ours, theirs };
}

/** Returns the recovery key. */
async function backUp(folder: string, address: string, store: (client: DepositoClient) => Promise<void>) {
  const [s3, api, peer] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
  const [clientId, secret] = ["bench", randomUUID()];
  await using _server = start(folder, process.execPath, [bundled("main"), "server", "original", ...flags], {
    DEPOSITO_ROOT_USER: clientId,
    DEPOSITO_ROOT_PASSWORD: secret,
  });
  await fetchWhenReady(`http://${api}/readyz`, {}, maxWaitMs);
  const access = { endpoints: [`http://${api}`], clientId, secret, retry: { idleTimeoutMs: maxWaitMs } };
  await store(new DepositoClient(access));
  const { remotes } = new OperatorClient({ ...access, confirm: () => true });
  const { key: credentials } = await markFolder(address);
  const { recoveryKey } = await remotes.add({ name: "disk", address, credentials, backup: true });
  await remotes.completeBackup("disk");
  return recoveryKey;
}

async function timed(folder: string, run: () => Promise<Usage>) {
  // Otherwise a program would wait for the writes of the step before it.
  execFileSync("sync", ["-f", folder]);
  const startMs = performance.now();
  return { ...(await run()), wallMs: performance.now() - startMs };
}
