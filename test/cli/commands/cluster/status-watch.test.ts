import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { runCommand, startDeposito } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: status --watch runs until it is interrupted, even without events or a terminal", async (t) => {
  const { client, environment } = await startCliUser();
  const status = JSON.stringify(await client.cluster());
  let polls = 0;
  const withoutEvents = createServer(({ url }, response) => {
    if (url !== "/v1/cluster") return response.writeHead(404).end();
    polls += 1;
    return response.writeHead(200, { "content-type": "application/json" }).end(status);
  });
  const endpoint = `http://127.0.0.1:${await listenOnFreePort(withoutEvents)}`;
  const args = ["status", "--watch", "--interval", "1"];
  const { child, ended } = startDeposito(t, args, { ...environment, DEPOSITO_ENDPOINTS: endpoint });
  while (polls < 4) assert.ok(Array.isArray(await Promise.race([ended, once(withoutEvents, "request")])), "it exited");
  child.kill("SIGINT");
  assert.equal((await ended).code, 0);
});

test("Command line: status --watch exits on an error that a retry cannot fix", async () => {
  const { environment } = await startCliUser();
  const { code, stderr } = await runCommand(["status", "--watch"], { ...environment, DEPOSITO_ADMIN_TOKEN: "wrong" });
  assert.deepEqual([code, stderr.match(/^error: /gm)?.length], [4, 1], stderr);
  const alone = { XDG_CONFIG_HOME: "/nowhere", DEPOSITO_ENDPOINTS: "" };
  assert.equal((await runCommand(["status", "--watch"], alone)).code, 2);
});
