import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";

const openedBy = (...names: string[]) => [{ id: "k", openedBy: names.map((name) => ({ name, fingerprint: name })) }];

/** Rotates on a server that has `keys` beforehand, and answers the rotation with `answer`. */
async function rotate(t: TestContext, keys: object, answer: object) {
  const server = createServer(({ method }, response) => {
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify({ nodes: [], earlierBackups: [], ...(method === "POST" ? answer : { keys }) }));
  }).listen(0, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return await runCommand(["encryption", "rotate"], environmentOf([endpoint], { clientId: "root", secret: "secret" }));
}

test("encryption rotate: fails if nothing has changed", async (t) => {
  const keys = openedBy("old");
  const { code, stdout } = await rotate(t, keys, { keys, before: keys, changed: false });
  assert.equal(code, 1);
  assert.match(stdout, /^Nothing was rotated: .*\nUnless /m);
});

test("encryption rotate: reports a rotation, also if the response to its first attempt was lost", async (t) => {
  const keys = openedBy("new");
  for (const answer of [
    { keys, before: openedBy("old", "new"), changed: true },
    { keys, before: keys, changed: false },
  ]) {
    const { code, stdout } = await rotate(t, openedBy("old", "new"), answer);
    assert.equal(code, 0);
    assert.match(stdout, /Before: old \(\w+\), new \(\w+\)\. Now: new /);
  }
});
