/** Test fixture for the console's browser tests: a real `deposito server` with a root key. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { NodeProcess } from "../../../node/server/node-process.ts";
import { freePorts } from "../../support/free-ports.ts";
import { bundled } from "../../support/node-bundle.ts";

export const root = { id: "minioadmin", secret: "root password" };

/** Runs `deposito server` until the test ends, and returns the URL of its console and its S3 port. */
export async function startServer(t: TestContext, variables: Readonly<Record<string, string>> = {}) {
  const [s3, api, peer] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const addresses = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
  const folder = await mkdtemp(join(tmpdir(), "deposito-console-"));
  const server = new NodeProcess({
    id: "server",
    program: [bundled("main")],
    args: ["server", folder, ...addresses],
    stdout: "pipe",
    environment: { DEPOSITO_ROOT_USER: root.id, DEPOSITO_ROOT_PASSWORD: root.secret, ...variables },
  });
  server.start();
  t.after(async () => {
    server.signal("SIGKILL");
    await server.exited;
    await rm(folder, { recursive: true, force: true });
  });
  await new Promise((resolve, reject) => {
    server.stdout?.on("data", (text: Buffer) => text.includes("is ready") && resolve(undefined));
    void server.exited.then(({ code }) => reject(new Error(`the server exited with code ${code}`)));
  });
  return { api: `http://${api}`, s3Port: Number(new URL(`http://${s3}`).port) };
}
