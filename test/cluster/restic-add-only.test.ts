import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { startCluster } from "../support/cluster.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";
import { temporaryFolder } from "../support/serve.ts";

const run = promisify(execFile);
const skip = await run("restic", ["version"]).then(
  () => false,
  () => "NOT RUN: restic is not installed",
);

test("restic: with an add-only key it backs up, checks and restores, and leaves no lock", { skip }, async (t) => {
  const [port = 0] = await freePorts(1);
  const cluster = await startCluster(t, {
    nodes: 1,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, s3: { host: "127.0.0.1", port } })),
  });
  const client = await cluster.registerClient();
  const made = await client.send("n1", "POST", "/v1/keys", {
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ can: "add", folder: "backups/" }),
  });
  const { keyId, secret } = made.json() as { keyId: string; secret: string };
  const addOnly = { clientId: keyId, secret };
  const restic = async (as: typeof addOnly, ...args: readonly string[]): Promise<string> => {
    const env = {
      PATH: process.env["PATH"],
      AWS_ACCESS_KEY_ID: as.clientId,
      AWS_SECRET_ACCESS_KEY: as.secret,
      AWS_EC2_METADATA_DISABLED: "true",
      RESTIC_PASSWORD: "of the test",
      RESTIC_REPOSITORY: `s3:http://127.0.0.1:${port}/backups`,
    };
    return (await run("restic", ["--quiet", "--no-cache", ...args], { env, timeout: hangTimeoutMs })).stdout;
  };
  const file = join(temporaryFolder(t), "notes.txt");
  writeFileSync(file, "to be kept");
  await restic(client.credentials, "init");

  await restic(addOnly, "backup", file);
  await restic(addOnly, "check");
  await restic(addOnly, "unlock");

  assert.equal(await restic(addOnly, "dump", "latest", file), "to be kept");
  assert.deepEqual(await client.allRecords("n1", "backups/locks/"), []);
});
