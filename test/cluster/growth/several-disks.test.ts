import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { OperatorClient } from "../../../client/index.ts";
import { InProcessServer, secrets } from "../../server/in-process-server.ts";
import { freePorts } from "../../support/free-ports.ts";
import { bundled } from "../../support/node-bundle.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("Growth: one token admits all disks of a machine, and the same command restarts them", async (t) => {
  let stop = async (): Promise<unknown> => undefined;
  t.after(() => stop());
  const node = (await InProcessServer.configured(t, "n1")).serve();
  await node.untilMembers(["n1"]);
  const operator = new OperatorClient({ endpoints: [node.apiUrl], adminToken: secrets.adminToken });
  const folder = temporaryFolder(t);
  // The second disk takes the first free port above the peer port, so that one is reserved too.
  const [s3, api, peer] = (await freePorts(6)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
  const flags = ["--address", s3, "--console-address", api, "--peer-address", peer, "--machine", "second"];
  const args = ["server", join(folder, "a"), join(folder, "b"), ...flags, "--join", (await operator.invite()).token];
  const joined = async () => (await operator.cluster()).nodes.filter(({ machine }) => machine === "second");

  for (const start of ["first", "second"]) {
    const server = spawn(process.execPath, [bundled("main"), ...args], { stdio: ["ignore", "ignore", "pipe"] });
    server.stderr.setEncoding("utf8").on("data", (text: string) => node.log.push(text));
    const exited = once(server, "exit");
    stop = () => {
      server.kill("SIGTERM");
      return exited;
    };
    await node.until(`both disks are up after the ${start} start`, async () => {
      const isReady = (await fetch(`http://${api}/readyz`)).ok;
      return isReady && (await joined()).filter(({ state }) => state === "up").length === 2;
    });
    if (start === "second") assert.equal((await joined()).length, 2);
    await stop();
    assert.equal(server.exitCode, 0);
  }
});
