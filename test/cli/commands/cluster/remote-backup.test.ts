/** The wait for a recovery point, against a node whose answers are scripted. */

import assert from "node:assert/strict";
import { createServer } from "node:http";
import { type TestContext, test } from "node:test";
import { OperatorClient } from "../../../../client/index.ts";
import { refuseUncheckedRemote } from "../../../../node/catalog/apply/decide-backups.ts";
import { reportedProblems } from "../../../../node/service/health/problems/node-reports.ts";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

const at = "2026-03-01T00:00:00.000Z";
const missing = { excluded: 0, waiting: 0, unavailable: 0, versions: 0 };

/** The node refuses the first `refusals` backups, and finds a loss after each of the next `losses`. */
async function start(
  t: TestContext,
  {
    refusals = 0,
    losses = 0,
    detail = refuseUncheckedRemote("main").detail,
    problems = [] as readonly object[],
    failsAnew = false,
  },
) {
  const { client, environment } = await startCliUser();
  const status = await client.cluster();
  const seen = { points: -refusals, changes: 0 };
  const server = createServer(({ method, url }, response) => {
    const send = (body: object, code = 200, type = "application/json") =>
      response.writeHead(code, { "content-type": type }).end(JSON.stringify(body));
    if (url === "/v1/cluster") {
      const state = seen.points > losses ? { state: "complete", until: at } : { state: "none", reason: "damaged" };
      const failedAt = failsAnew ? new Date().toISOString() : at;
      const lastError = { at: failedAt, code: "remote-unreachable", message: "the remote answered 500" };
      const remotes = [{ name: "main", state: "up", files: 1, bytes: 1, backlog: { files: 0, bytes: 0 }, lastError }];
      const files = { ...status.files, isExact: true };
      return send({ ...status, files, remotes, problems, backup: { ...state, remote: "main", files: 1, missing } });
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

test("remote backup: the wait ends with the cause if the listing of that remote keeps failing, and fails anew", async (t) => {
  const failing = (name: string, remote: string) => {
    const nodes = [{ state: "up", status: { node: "n1", failingJobs: [{ name, remote, sinceMs: 0 }] } }];
    return reportedProblems.find({ nodes, nowMs: 10 * 60_000 } as never);
  };
  const backUp = async (problems: readonly object[], failsAnew: boolean) =>
    (await start(t, { refusals: 2, problems, failsAnew })).run("remote backup MAIN --wait --retry-timeout 0");

  const ended = await backUp(failing("inventory", "main"), true);
  const repaired = await backUp(failing("inventory", "main"), false);
  const others = await backUp([...failing("scrub", "main"), ...failing("inventory", "other")], true);

  assert.deepEqual([ended.code, repaired.code, others.code], [5, 0, 0], ended.stderr);
  assert.match(ended.stderr, /which files main lacks.*The latest error of main: the remote answered 500/);
});
