/**
 * Follows the manual's recipes for backups, restores, a rotation and a lost key on one encrypted store of three nodes.
 * The commands are read from the manual, and each recipe ends by comparing the bytes of every file.
 */
import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { DepositoClient } from "../../client/index.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { hangTimeoutMs, testEncryptionKey } from "../support/cluster-options.ts";
import {
  quickRunOptions,
  rcloneEnvironment,
  type S3Cluster,
  shellBlockStartingWith,
  startS3Cluster,
} from "../support/file-backup.ts";
import { bundled } from "../support/node-bundle.ts";
import { environmentOf } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";
import { sha256Of } from "../support/sha256.ts";

const keyVariable = "DEPOSITO_ENCRYPTION_KEY";
const otherKeyVariable = "DEPOSITO_OTHER_ENCRYPTION_KEY";
/** Small files share a segment, and rclone uploads the largest in parts. */
const sizes = { empty: 0, small: 2000, large: 300_000, parts: 5_300_000 };

test("Recipes: an encrypted store keeps every file", async (t) => {
  for (const program of ["rclone", "jq"])
    if (spawnSync(program, ["--version"]).status !== 0) return t.skip(`NOT RUN: ${program} is not installed`);
  const site = await Site.start(t);
  const { cluster, client } = site.live;
  await site.fill();

  await t.test("in the file backup, after a quick and a thorough run", async () => {
    await site.backUpFiles();
    await site.compareBackup();
  });

  await t.test("through a change of the key", async () => {
    const key = await site.generateKey();
    await site.restartOneAtATime({ [keyVariable]: key, [otherKeyVariable]: testEncryptionKey });
    await site.asOperator(commandIn("encryption.md", "deposito encryption rotate"));
    await site.restartOneAtATime({ [otherKeyVariable]: "" });
    await site.compareStore();
  });

  await t.test("through a restore of the metadata", async () => {
    await site.onNode(cluster.node(0), commandIn("backup.md", "deposito backup /data"));
    await site.stop();
    await site.restoreCluster();
    await site.compareStore();
  });

  await t.test("through the loss of all disks, and a restore of the metadata and the files", async () => {
    await site.stop();
    for (const { dataDir } of cluster.members) rmSync(dataDir, { recursive: true });
    await site.restoreCluster();
    await site.restoreFiles();
    await site.compareStore();
  });

  await t.test("through the loss of the key, even if the nightly backup goes on", async () => {
    await site.backUpFiles();
    const key = await site.generateKey();
    await site.stop();
    for (const { environment } of cluster.members) environment[keyVariable] = key;
    await cluster.start();
    await cluster.waitConnected();
    await site.asOperator(commandIn("encryption.md", "deposito encryption start-over"));
    // The manual says that S3 may refuse this request.
    await site.asClient(`${commandIn("rclone.md", "rclone lsd")} || true`);
    assert.equal((await client.retrieve("n1", "s3/small")).status, 503);
    await assert.rejects(site.asClient("deposito check s3"), { code: 6, stderr: /0 different.* 4 not compared/ });
    await assert.rejects(site.checkStatus(), { code: 8 });

    await site.backUpFiles();
    await site.compareBackup();
    await site.restoreFiles();
    await site.compareStore();
  });
});

/** The first command of a page that starts with `start`, in a block or in a sentence. */
function commandIn(page: string, start: string): string {
  const text = readFileSync(new URL(`../../docs/how-to/${page}`, import.meta.url), "utf8");
  return new RegExp(`${start}[^\`\n]*`).exec(text)?.[0] ?? assert.fail(`${page} does not have: ${start}`);
}

/** The encrypted store, the target of its file backup, and the folder in which the commands run. */
class Site {
  readonly live: S3Cluster;
  readonly #backup: S3Cluster;
  readonly #folder: string;
  /** The digest of each original, by name. */
  readonly #originals = new Map<string, string>();

  private constructor(live: S3Cluster, backup: S3Cluster, folder: string) {
    this.live = live;
    this.#backup = backup;
    this.#folder = folder;
  }

  static async start(t: TestContext): Promise<Site> {
    const live = await startS3Cluster(t, 3, { [keyVariable]: testEncryptionKey, MINIO_KMS_AUTO_ENCRYPTION: "on" });
    return new Site(live, await startS3Cluster(t, 1), temporaryFolder(t));
  }

  /** Stores each size through both APIs, which give a file different kinds of ETag. */
  async fill(): Promise<void> {
    mkdirSync(join(this.#folder, "s3"));
    for (const [name, sizeBytes] of Object.entries(sizes)) {
      const bytes = randomBytes(sizeBytes);
      writeFileSync(join(this.#folder, "s3", name), bytes);
      await this.live.client.deposit("n1", `http/${name}`, bytes);
      for (const api of ["s3", "http"]) this.#originals.set(`${api}/${name}`, sha256Of(bytes));
    }
    await this.asClient("rclone copy --s3-upload-cutoff 5M s3 live:all-files/s3");
  }

  asClient(script: string): Promise<string> {
    const { cluster, client } = this.live;
    return this.#shell(script, environmentOf([cluster.node(0).api], client.credentials));
  }

  asOperator(script: string): Promise<string> {
    const { cluster } = this.live;
    return this.#shell(script, { ...cluster.secrets, DEPOSITO_ENDPOINTS: cluster.node(0).api });
  }

  /** These nodes have a configuration file, which names their directories and the nodes that a restore keeps. */
  onNode({ id, environment }: ClusterMember, command: string): Promise<string> {
    const node = `--config '${this.live.cluster.configFile}' --node ${id}`;
    return this.#shell(command.replace("/data", node).replace(" --with all", ""), environment);
  }

  async #shell(script: string, variables: Readonly<Record<string, string>>): Promise<string> {
    const deposito = `deposito() { '${process.execPath}' '${bundled("main")}' "$@" < /dev/null; }`;
    const env = {
      ...rcloneEnvironment({ live: this.live, backup: this.#backup }),
      DEPOSITO_PROFILES: "none",
      ...variables,
    };
    const options = { cwd: this.#folder, env, timeout: 5 * hangTimeoutMs };
    return (await promisify(execFile)("sh", ["-e", "-c", `${deposito}\n${script}`], options)).stdout;
  }

  async generateKey(): Promise<string> {
    const line = await this.asOperator(commandIn("encryption.md", "deposito encryption generate"));
    return line.trim().replace(`${keyVariable}=`, "");
  }

  async stop(): Promise<void> {
    await Promise.all(this.live.cluster.members.map((member) => member.stop()));
  }

  async restartOneAtATime(variables: Readonly<Record<string, string>>): Promise<void> {
    const { cluster } = this.live;
    for (const member of cluster.members) {
      await member.stop();
      Object.assign(member.environment, variables);
      await cluster.start();
      await cluster.waitConnected();
    }
  }

  /** A quick run, and then a thorough one. */
  async backUpFiles(): Promise<void> {
    writeFileSync(join(this.#folder, "backup-files"), shellBlockStartingWith("#!/bin/sh"));
    await this.asClient(`sh backup-files ${quickRunOptions().join(" ")}; sh backup-files`);
  }

  async restoreCluster(): Promise<void> {
    const { cluster } = this.live;
    const command = commandIn("recovery.md", "deposito restore /data --from n3").replace(
      "n3.backup",
      "metadata.backup",
    );
    for (const member of cluster.members) await this.onNode(member, command);
    await cluster.start();
    await cluster.waitConnected();
  }

  async restoreFiles(): Promise<void> {
    await this.asClient(shellBlockStartingWith("deposito ls"));
    await this.live.cluster.waitFullyReplicated();
    await this.checkStatus();
  }

  checkStatus(): Promise<string> {
    return this.asClient(commandIn("rclone.md", "deposito status --check"));
  }

  async compareStore(): Promise<void> {
    for (const member of this.live.cluster.members) await this.#compare(this.live, member, "", "sse-kms");
  }

  compareBackup(): Promise<void> {
    return this.#compare(this.#backup, this.#backup.cluster.node(0), "files/", undefined);
  }

  async #compare(
    { client }: S3Cluster,
    { id, api }: ClusterMember,
    prefix: string,
    encryption: string | undefined,
  ): Promise<void> {
    const { records } = await new DepositoClient({ endpoints: [api], ...client.credentials }).page({ prefix });
    const found = new Map<string, string>();
    for (const record of records.filter(({ name }) => name !== prefix)) {
      const { status, bytes } = await client.retrieve(id, record.name);
      assert.deepEqual([status, record.encryption], [200, encryption], `${record.name} through ${id}`);
      found.set(record.name.slice(prefix.length), sha256Of(bytes));
    }
    assert.deepEqual(found, this.#originals);
  }
}
