/** Test fixture for the console's browser tests: a real `deposito server` with a root key. */

import type { TestContext } from "node:test";
import { temporaryFolder } from "../../support/serve.ts";
import { ServerProcess } from "../../support/server-process.ts";

export const root = { id: "minioadmin", secret: "root password" };

/** Runs `deposito server` until the test ends, and returns the URL of its console and its S3 port. */
export async function startServer(t: TestContext, variables: Readonly<Record<string, string>> = {}) {
  const server = await ServerProcess.create(t);
  await server.start([temporaryFolder(t)], {
    variables: { DEPOSITO_ROOT_USER: root.id, DEPOSITO_ROOT_PASSWORD: root.secret, ...variables },
  });
  return { api: server.apiUrl, s3Port: server.ports.s3 };
}
