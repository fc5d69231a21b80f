/** The wait for a promotion, against a node whose answers are scripted. */

import assert from "node:assert/strict";
import { createServer } from "node:http";
import { type TestContext, test } from "node:test";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

/** The backup is in `state`, and fails anew at each look. The mirror becomes the backup after the second look. */
async function promote(t: TestContext, state: string, fields = {}) {
  const { client, environment } = await startCliUser();
  const status = await client.cluster();
  const store = { name: "new", state: "active", address: "/mnt/new", region: "us-east-1" };
  let looks = 0;
  const answerTo = (url = "") => {
    if (url.endsWith("/promote")) return { name: "new", done: false };
    if (url.endsWith("/mirrors")) return { mirrors: looks < 2 ? [{ ...store, mirrorOf: "old" }] : [] };
    if (url.endsWith("/remotes")) return { remotes: [store] };
    const lastError = { at: new Date(++looks).toISOString(), message: "the cause" };
    const mirrors = [{ name: "new", state: "up", promotion: { switching: false } }];
    const nodes = status.nodes.map((node) => ({ ...node, level: 11 }));
    return { ...status, nodes, mirrors, remotes: [{ name: "old", state, lastError }], ...fields };
  };
  const server = createServer(({ url }, response) =>
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(answerTo(url))),
  );
  const endpoint = `http://127.0.0.1:${await listenOnFreePort(server)}`;
  t.after(() => server.close());
  const variables = { ...environment, DEPOSITO_ENDPOINTS: endpoint, DEPOSITO_ADMIN_TOKEN: "token" };
  return await runCommand(["remote", "promote", "new"], variables);
}

test("remote promote: a backup that takes no writes is named once, and only one that is away ends the wait", async (t) => {
  for (const state of ["full", "refused"]) {
    const { code, stderr } = await promote(t, state);
    assert.deepEqual([code, stderr.match(/the cause/g)?.length], [0, 1], stderr);
    assert.doesNotMatch(stderr, /accept-data-loss|raise-level/);
  }
  const { code, stderr } = await promote(t, "unreachable");
  assert.equal(code, 6);
  assert.match(stderr, /gone for good, promote with --accept-data-loss/);
});

test("remote promote: it says that the mirrors wait for the end of an upgrade", async (t) => {
  assert.match((await promote(t, "up", { level: 10 })).stderr, /level 11.*deposito node raise-level/);
});
