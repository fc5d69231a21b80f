import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatorClient } from "../../../../client/index.ts";
import { operatorToken } from "../../s3/support/http-client.ts";
import { openDav } from "./dav-client.ts";

test("WebDAV activity: challenges and probes are no failures, and real failures keep their reasons", async () => {
  const { dav, http, cluster, withKey } = await openDav();
  const ana = await withKey({ can: "write", folder: "docs/ana/" });
  const send = async (method: string, headers: Record<string, string> = {}) => {
    const response = await fetch(`http://127.0.0.1:${http.port}/dav/docs/`, { method, headers });
    await response.bytes();
    return response.status;
  };
  for (const method of ["PROPFIND", "GET", "PUT"]) assert.equal(await send(method), 401);
  assert.equal(await send("PROPFIND", { authorization: "Bearer" }), 401);
  for (const sender of [dav, ana])
    for (const name of ["docs/._ana", "docs/ana/._a.txt", "docs/ana/desktop.ini"])
      for (const method of ["PROPFIND", "HEAD"]) assert.equal(await sender.status(method, name, { depth: "0" }), 404);

  await dav.ok("MKCOL", "docs/ana/");
  await dav.lock("docs/ana/plan.odt");
  await ana.send("PUT", "docs/ana/plan.odt", {}, "mine");
  await dav.send("PUT", "docs/none/a.txt", {}, "content");
  await dav.send("PUT", "docs/cut.txt", { "x-expected-entity-length": "9" }, "half");
  await dav.send("GET", "docs/gone.txt");
  await ana.send("PROPFIND", "docs/", { depth: "1" });
  await send("PROPFIND", { authorization: `Basic ${btoa(`${cluster.client}:a wrong secret`)}` });

  // Only an operator sees the failures of requests without credentials.
  const operator = new OperatorClient({ endpoints: [`http://127.0.0.1:${http.port}`], adminToken: operatorToken });
  const { failures } = await operator.recentFailures({});
  assert.deepEqual(failures.map(({ method, errorCode }) => `${method} ${errorCode}`).toSorted(), [
    "GET file-not-found",
    "PROPFIND forbidden",
    "PROPFIND unauthenticated",
    "PUT folder-not-found",
    "PUT locked",
    "PUT size-mismatch",
  ]);
  for (const { reason } of failures) assert.doesNotMatch(reason ?? "", /only the sender/);
});
