import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { InProcessServer, secrets } from "../../server/in-process-server.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { ServerProcess } from "../../support/server-process.ts";

test("Growth: one token admits all disks of a machine, and the same command restarts them", async (t) => {
  const server = await ServerProcess.create(t);
  const node = (await InProcessServer.configured(t, "n1")).serve();
  await node.untilMembers(["n1"]);
  const operator = new OperatorClient({ endpoints: [node.apiUrl], adminToken: secrets.adminToken });
  const folder = temporaryFolder(t);
  const args = [join(folder, "a"), join(folder, "b"), "--machine", "second", "--join", (await operator.invite()).token];
  const joined = async () => (await operator.cluster()).nodes.filter(({ machine }) => machine === "second");

  for (const start of ["first", "second"]) {
    server.launch(args);
    await server.until(`both disks are up after the ${start} start`, async () => {
      const isReady = (await fetch(`${server.apiUrl}/readyz`)).ok;
      return isReady && (await joined()).filter(({ state }) => state === "up").length === 2;
    });
    if (start === "second") assert.equal((await joined()).length, 2);
    assert.equal(await server.stop(), 0);
  }
});
