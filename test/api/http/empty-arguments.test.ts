import assert from "node:assert/strict";
import { test } from "node:test";
import { http } from "../../model/requests.ts";
import { startNodes } from "../../model/server.ts";

test("Empty arguments: every route refuses an empty name or id in its path", async (t) => {
  const nodes = await startNodes();
  t.after(() => nodes.close());
  const routes = nodes.httpRoutes.filter(({ path }) => /^\/v1\/.*\{/.test(path));
  assert.ok(routes.length > 0);
  for (const { method, path, auth } of routes) {
    const request = { api: "http", method: method.toUpperCase(), path: path.replaceAll(/\{\w+\}/g, "") } as const;
    const { status } = await nodes.send({ ...request, by: auth === "client" ? "owner" : "operator" });
    assert.ok(status >= 400 && status < 500, `${method} ${path}: ${status}`);
  }
});

test("Empty arguments: / gives all files a rule, a key or a right, and selects nothing to list or purge", async (t) => {
  const nodes = await startNodes();
  t.after(() => nodes.close());
  const send = async (method: string, path: string, json?: object) =>
    JSON.parse((await nodes.send(http(method, path, json))).text) as Record<string, unknown>;
  await send("PATCH", "rules", { folder: "/", keepVersionsDays: 7 });
  assert.deepEqual((await send("GET", "rules"))["folders"], [{ folder: "", keepVersionsDays: 7 }]);
  for (const scope of [{ folder: "/" }, { folders: ["a/", "/"] }])
    assert.equal((await send("POST", "keys", { can: "read", ...scope }))["folder"], "");
  const user = { name: "ana", password: "a long password", rights: [{ prefix: "/", actions: ["get"] }] };
  assert.deepEqual((await send("POST", "users", user))["rights"], [{ prefix: "", actions: ["get"] }]);

  const rights = [{ prefix: "", actions: ["get"] }];
  for (const [method, path, json] of [
    ["POST", "keys", { can: "read", folder: "" }],
    ["POST", "keys", { can: "custom", rights }],
    ["POST", "users", { ...user, name: "bea", rights }],
    ["PATCH", "users/ana", { rights }],
    ["PUT", "policies/all", { folders: { rights, denied: [] } }],
  ] as const)
    assert.match(String((await send(method, path, json))["detail"]), /\/ for all files/, path);

  // Released command lines send these two for `rm --recursive --forever "$UNSET/"`.
  for (const body of ["one", "two"]) await nodes.send({ ...http("PUT", "files/a"), body });
  assert.deepEqual((await send("GET", "records?prefix=/"))["records"], []);
  assert.equal((await send("POST", "purges", { prefix: "/" }))["versions"], 0);
});
