/** The wait for a recovery point, against a node whose answers are scripted. */

import assert from "node:assert/strict";
import { createServer } from "node:http";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../../../client/index.ts";
import { refuseUncheckedRemote } from "../../../../node/catalog/apply/decide-backups.ts";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

const at = "2026-03-01T00:00:00.000Z";
const missing = { excluded: 0, waiting: 0, unavailable: 0, versions: 0 };

/**
 * The node refuses the first `refusals` backups, and finds a loss after each of the next `losses`. While it refuses,
 * the remote looks unreachable. Each list of the jobs has the next of `failures`.
 */
async function start(
  t: TestContext,
  { refusals = 0, losses = 0, detail = refuseUncheckedRemote("main").detail, failures = [0], job = {} },
) {
  const { client, environment } = await startCliUser();
  const status = await client.cluster();
  const seen = { points: -refusals, changes: 0 };
  const server = createServer(({ method, url }, response) => {
    const send = (body: object, code = 200, type = "application/json") =>
      response.writeHead(code, { "content-type": type }).end(JSON.stringify(body));
    if (url === "/v1/cluster") {
      const state = seen.points > losses ? { state: "complete", until: at } : { state: "none", reason: "damaged" };
      const condition = seen.points > 0 ? "up" : "unreachable";
      const remotes = [{ name: "main", state: condition, files: 1, bytes: 1, backlog: { files: 0, bytes: 0 } }];
      const files = { ...status.files, isExact: true };
      return send({ ...status, files, remotes, backup: { ...state, remote: "main", files: 1, missing } });
    }
    if (url === "/v1/cluster/jobs") {
      const lastError = { at, code: "remote-unreachable", message: "the remote answered 500" };
      const listing = { name: "inventory", remote: "main", failures: failures.shift() ?? 0, lastError, ...job };
      return send({ nodes: [{ jobs: null }, { jobs: [listing] }] });
    }
    if (method === "GET") return send({ mirrors: [] });
    if (!url?.endsWith("/backups")) return send({ name: "main", changes: ++seen.changes });
    if (++seen.points > 0) return send({ name: "main", at, bytes: 1, id: `point-${seen.points}`, kind: "point" });
    const problem = { type: "/problems/node-busy", slug: "node-busy", status: 409, title: "Busy", detail };
    return send(problem, 409, "application/problem+json");
  });
  const endpoint = `http://127.0.0.1:${await listenOnFreePort(server)}`;
  t.after(() => server.close());
  const run = (line: string) =>
    runCommand(line.split(" "), { ...environment, DEPOSITO_ENDPOINTS: endpoint, DEPOSITO_ADMIN_TOKEN: "token" });
  return { endpoint, seen, run };
}

test("remote backup --wait: a point that a loss has put in doubt is followed by another, but not forever", async (t) => {
  const [once, always] = [await start(t, { losses: 1 }), await start(t, { losses: Number.POSITIVE_INFINITY })];

  const [healed, damaged] = [
    await once.run("remote backup main --wait"),
    await always.run("remote backup main --wait"),
  ];

  assert.deepEqual([healed.code, once.seen.points], [0, 2], healed.stderr);
  assert.deepEqual([damaged.code, always.seen.points], [6, 3], damaged.stderr);
});

test("remote hand-over: a damaged backup is not handed over", async (t) => {
  const { run, seen } = await start(t, { losses: Number.POSITIVE_INFINITY });

  const { code, stderr } = await run("remote hand-over main");

  assert.deepEqual([code, seen.changes], [6, 0], stderr);
  assert.match(stderr, /main has lost data/);
});

test("Library: the wait for a point outlasts the retries of a request while the remote is being listed", async (t) => {
  const { endpoint } = await start(t, { refusals: 1 });
  const operator = new OperatorClient({ endpoints: [endpoint], adminToken: "token", retry: { timeoutMs: 0 } });

  assert.equal((await operator.remotes.completeBackup("main")).id, "point-1");
});

test("remote backup: without --wait it also outlasts node-busy, whatever its cause", async (t) => {
  const { run } = await start(t, { refusals: 2, detail: "a mirror is taking the place of the backup" });

  const { code, stderr } = await run("remote backup main --retry-timeout 0");

  assert.equal(code, 0);
  assert.deepEqual(stderr.match(/.*a mirror.*/g), ["Waiting, because a mirror is taking the place of the backup"]);
});

test("remote backup: the wait ends with the cause once that remote's listing has failed three more times", async (t) => {
  const backUp = async (failures: number[], job = {}) =>
    (await start(t, { refusals: failures.length, failures, job })).run("remote backup MAIN --wait --retry-timeout 0");

  const ended = await backUp([9, 0, 3]);
  const waited = [
    await backUp([9, 11]),
    await backUp([0, 3], { name: "scrub" }),
    await backUp([0, 3], { remote: "other" }),
  ];

  assert.deepEqual(
    [ended, ...waited].map(({ code }) => code),
    [5, 0, 0, 0],
    ended.stderr,
  );
  assert.match(ended.stderr, /main gets no backup while its listing fails: the remote answered 500/);
});
