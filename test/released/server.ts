/** Runs a build as a cluster of one node, on free ports and in a temporary folder. */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readiness } from "../../cli/local/cluster-api.ts";
import { localNodes, newSecrets } from "../../cli/local/cluster-file.ts";
import { NodeProcess } from "../../node/server/node-process.ts";
import { hangTimeoutMs, testEncryptionKey } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";
import { until } from "../support/until.ts";
import type { Build } from "./builds.ts";

export interface BuildServer {
  readonly ports: { readonly http: number; readonly s3: number };
  readonly adminToken: string;
  /** Starts `build` on the same directory and ports, and raises the level. */
  upgradeTo(build: Build): Promise<void>;
}

export interface BuildServerOptions {
  /** Settings of the configuration file. */
  readonly config?: object;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Resolves when the node is ready. It has an encryption key, and is removed after the test. */
export async function startBuild(
  scope: { after(cleanup: () => Promise<void>): void },
  build: Build,
  options: BuildServerOptions = {},
): Promise<BuildServer> {
  const [http = 0, peer = 0, s3 = 0] = await freePorts(3);
  const api = `http://127.0.0.1:${http}`;
  const folder = mkdtempSync(join(tmpdir(), "deposito-released-"));
  const [configFile, logFile] = [join(folder, "cluster.json"), join(folder, "node.log")];
  const dataDir = (id: string) => join(folder, id);
  const nodes = localNodes({ count: 1, apiPort: () => http, peerPort: () => peer, s3Port: () => s3, dataDir });
  writeFileSync(
    configFile,
    JSON.stringify({
      cluster: "test",
      registration: "open",
      metrics: "open",
      defaultReplicas: 1,
      nodes,
      ...options.config,
      // Releases up to 0.10 honour public ACLs in every bucket, and refuse this setting.
      ...(build.name === "today" && { s3: { ...(options.config as { s3?: object })?.s3, publicAcls: true } }),
    }),
  );
  const environment = { ...newSecrets(), DEPOSITO_ENCRYPTION_KEY: testEncryptionKey, ...options.environment };
  const adminToken = environment.DEPOSITO_ADMIN_TOKEN;

  let node: NodeProcess | undefined;
  const start = async ({ name, command }: Build) => {
    node = NodeProcess.serve({ id: "n1", configFile, logFile, environment, program: [command] });
    node.start();
    const started = node;
    await until(`${name} is ready`, async () => (await readiness(api)).ready, {
      hasEnded: () => !started.isRunning,
      details: () => started.stderr,
    });
  };
  scope.after(async () => {
    node?.signal("SIGKILL");
    await node?.exited;
    rmSync(folder, { recursive: true, force: true });
  });
  await start(build);
  return {
    ports: { http, s3 },
    adminToken,
    async upgradeTo(next) {
      await node?.stop(hangTimeoutMs);
      await start(next);
      const headers = { authorization: `Bearer ${adminToken}` };
      const response = await fetch(`${api}/v1/cluster/level`, { method: "POST", headers });
      assert.equal(response.status, 200, await response.text());
    },
  };
}
