import assert from "node:assert/strict";
import { createServer } from "node:http";
import { test } from "node:test";
import type { FailedRequestJson } from "../../../../client/wire/requests.ts";
import { listenOnFreePort } from "../../../support/listen-on-free-port.ts";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";
import { jsonLines } from "../../support/cli-user.ts";

const failure: FailedRequestJson = {
  at: "2026-03-01T12:00:07.000Z",
  firstAt: "2026-03-01T11:00:00.000Z",
  count: 3,
  requestId: "r1",
  node: "n1",
  api: "s3",
  client: null,
  caller: "app",
  address: "127.0.0.1",
  method: "PUT",
  operation: "PutObject",
  name: "media/\u001b[2J\nx",
  status: 403,
  errorCode: "AccessDenied",
  reason: "no right\u009b",
  receivedBytes: 5,
  sentBytes: 0,
  durationMs: 2.2,
};

/** Runs the command against a node that gives these answers in turn, and then refuses. */
async function trace(flags: string, ...answers: object[]) {
  const queries: Record<string, string>[] = [];
  const node = createServer(({ url = "" }, response) => {
    queries.push(Object.fromEntries(new URLSearchParams(url.split("?")[1])));
    const answer = answers.shift();
    const refusal = { type: "/problems/forbidden", title: "Forbidden", status: 403, detail: "not an administrator" };
    response.writeHead(answer ? 200 : 403, { "content-type": `application/${answer ? "" : "problem+"}json` });
    response.end(JSON.stringify(answer ?? refusal));
  });
  const endpoint = `http://127.0.0.1:${await listenOnFreePort(node)}`;
  const environment = environmentOf([endpoint], { clientId: "admin", secret: "a long password" });
  return { queries, ...(await runCommand(["trace", ...flags.split(" ")], environment)) };
}

test("Command line: trace sends its filters, and prints each failure as text, with its reason and repeats", async () => {
  const flags = "--bucket media/ --caller app --request-id r1 --min-duration 1m1.5s";
  const { code, stdout, queries } = await trace(flags, { failures: [failure], silentNodes: [] });
  assert.deepEqual([code, queries], [0, [{ bucket: "media", caller: "app", requestId: "r1", minDurationMs: "61500" }]]);
  assert.deepEqual(stdout.replaceAll(/2026\S+ \S+/g, "TIME").split("\n"), [
    "TIME  403  PutObject  media/\\u001b[2J\\u000ax  2 ms  ↑ 5 B ↓ 0 B",
    "  AccessDenied: no right\\u009b",
    "  app from 127.0.0.1, node n1, request r1",
    "  the latest of 3 similar failures since TIME",
    "",
  ]);
  assert.deepEqual((await trace("--min-duration 1.500s", { failures: [], silentNodes: [] })).queries, [
    { minDurationMs: "1500" },
  ]);
  for (const flag of ["--min-duration=500", "--min-duration=x5s", "--caller="])
    assert.equal((await trace(flag)).code, 2, flag);
});

test("Command line: trace prints the newest failure last, and exits with 6 if a node is silent", async () => {
  const failures = [failure, { ...failure, requestId: "r0" }];
  const { code, stdout, stderr } = await trace("--json", { failures, silentNodes: ["n2"] });
  assert.deepEqual([code, jsonLines(stdout)], [6, failures.toReversed()]);
  assert.match(stderr, /^\{"warning":"silentNode","node":"n2"/);
});

test("Command line: trace --follow continues at its cursor, reports each gap once, and ends at a refusal", async () => {
  const { code, stdout, stderr, queries } = await trace(
    "--follow --errors",
    { requests: [], missed: 0, cursor: "a", silentNodes: ["n2"] },
    { requests: [failure], missed: 7, cursor: "b", silentNodes: ["n2"] },
  );
  assert.deepEqual(queries, [{ errors: "true" }, { errors: "true", cursor: "a" }, { errors: "true", cursor: "b" }]);
  assert.match(stdout, /403 {2}PutObject/);
  assert.match(`${code} ${stderr}`, /^4 Showing.*\n.*node n2 are missing.*\n.*not shown: 7\nerror: .*\nhint: log in/);
});

test("Command line: trace says that --caller takes no label while nothing matches", async () => {
  const nothing = { failures: [], requests: [], missed: 0, cursor: "a", silentNodes: [] };
  for (const flags of ["--caller gallery", "--caller gallery --follow"])
    assert.match((await trace(flags, nothing)).stderr, /id, not its label: deposito key ls/);
});
