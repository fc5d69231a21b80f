import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { clusterStatus } from "../../../client/wire.ts";
import { problemCodes } from "../../../node/api/http/problems/problems.ts";
import type { Route } from "../../../node/api/http/route.ts";
import { assertProblem } from "../support/problem-assertions.ts";
import { adminToken, newClient, startApi } from "../support/running-api.ts";

/** The routes of the API contract, with their authentication rules. */
const contract: readonly (readonly [string, string, Route["auth"]])[] = [
  ["get", "/v1/files/{name}", "client"],
  ["head", "/v1/files/{name}", "client"],
  ["put", "/v1/files/{name}", "client"],
  ["delete", "/v1/files/{name}", "client"],
  ["get", "/v1/records/{name}", "client"],
  ["patch", "/v1/records/{name}", "client"],
  ["get", "/v1/records", "client"],
  ["get", "/v1/usage", "client"],
  ["get", "/v1/space", "client"],
  ["post", "/v1/cleanups/versions", "client"],
  ["post", "/v1/cleanups/uploads", "client"],
  ["post", "/v1/archive", "client"],
  ["get", "/v1/archive", "client"],
  ["post", "/v1/archive/selection", "client"],
  ["post", "/v1/changes", "client"],
  ["post", "/v1/copies/{name}", "client"],
  ["post", "/v1/uploads", "client"],
  ["options", "/v1/uploads", "none"],
  ["patch", "/v1/uploads/{id}", "client"],
  ["head", "/v1/uploads/{id}", "client"],
  ["delete", "/v1/uploads/{id}", "client"],
  ["post", "/v1/uploads/{id}", "client"],
  ["post", "/v1/clients", "none"],
  ["get", "/v1/clients/me", "client"],
  ["post", "/v1/clients/me/secret", "client"],
  ["get", "/v1/keys", "client"],
  ["post", "/v1/keys", "client"],
  ["delete", "/v1/keys/{id}", "client"],
  ["post", "/v1/folder-links", "client"],
  ["get", "/v1/folder-links", "client"],
  ["delete", "/v1/folder-links/{id}", "client"],
  ["delete", "/v1/folder-links", "client"],
  ["get", "/v1/link", "client"],
  ["get", "/v1/users", "client"],
  ["post", "/v1/users", "client"],
  ["get", "/v1/users/{name}", "client"],
  ["post", "/v1/users/{name}/can", "client"],
  ["patch", "/v1/users/{name}", "client"],
  ["delete", "/v1/users/{name}", "client"],
  ["get", "/v1/groups", "client"],
  ["post", "/v1/groups", "client"],
  ["get", "/v1/groups/{name}", "client"],
  ["patch", "/v1/groups/{name}", "client"],
  ["delete", "/v1/groups/{name}", "client"],
  ["get", "/v1/policies", "client"],
  ["get", "/v1/policies/{name}", "client"],
  ["put", "/v1/policies/{name}", "client"],
  ["delete", "/v1/policies/{name}", "client"],
  ["get", "/v1/bucket-policies", "client"],
  ["get", "/v1/bucket-policies/{name}", "client"],
  ["put", "/v1/bucket-policies/{name}", "client"],
  ["delete", "/v1/bucket-policies/{name}", "client"],
  ["post", "/v1/policy-preview", "client"],
  ["put", "/v1/password", "client"],
  ["delete", "/v1/sessions", "client"],
  ["post", "/v1/sessions", "either"],
  ["get", "/v1/sign-in", "none"],
  ["post", "/v1/sign-in/start", "none"],
  ["post", "/v1/sign-in/finish", "none"],
  ["get", "/oauth_callback", "none"],
  ["post", "/v1/links/{name}", "client"],
  ["delete", "/v1/links", "client"],
  ["get", "/v1/public-folders", "client"],
  ["put", "/v1/public-folders/{name}", "client"],
  ["delete", "/v1/public-folders/{name}", "client"],
  ["get", "/v1/buckets", "client"],
  ["get", "/v1/buckets/{name}", "client"],
  ["put", "/v1/buckets/{name}", "client"],
  ["patch", "/v1/buckets/{name}", "client"],
  ["delete", "/v1/buckets/{name}", "client"],
  ["get", "/v1/bucket-versioning/{name}", "client"],
  ["put", "/v1/bucket-versioning/{name}", "client"],
  ["post", "/v1/bucket-versioning-plans/{name}", "client"],
  ["get", "/v1/bucket-lifecycle/{name}", "client"],
  ["put", "/v1/bucket-lifecycle/{name}", "client"],
  ["get", "/v1/bucket-subscriptions/{name}", "client"],
  ["put", "/v1/bucket-subscriptions/{name}", "client"],
  ["post", "/v1/bucket-plans/{name}", "client"],
  ["get", "/v1/rule-summary", "client"],
  ["get", "/v1/rules", "client"],
  ["patch", "/v1/rules", "client"],
  ["post", "/v1/rule-moves", "client"],
  ["post", "/v1/moves", "client"],
  ["post", "/v1/moves/steps", "client"],
  ["get", "/v1/versions", "client"],
  ["get", "/v1/versions/{name}", "client"],
  ["post", "/v1/versions/{name}", "client"],
  ["delete", "/v1/versions/{name}", "client"],
  ["get", "/v1/past", "client"],
  ["post", "/v1/reverts", "client"],
  ["get", "/v1/points", "client"],
  ["get", "/v1/points/files", "client"],
  ["post", "/v1/points/reverts", "client"],
  ["post", "/v1/purges", "client"],
  ["get", "/v1/clients", "operator"],
  ["get", "/v1/clients/{id}", "operator"],
  ["patch", "/v1/clients/{id}", "operator"],
  ["delete", "/v1/clients/{id}", "operator"],
  ["post", "/v1/clients/{id}/secret", "operator"],
  ["get", "/v1/cluster", "either"],
  ["get", "/v1/cluster/events", "either"],
  ["get", "/v1/cluster/traffic", "either"],
  ["get", "/v1/requests/failures", "either"],
  ["get", "/v1/requests/live", "either"],
  ["get", "/v1/requests/activity", "either"],
  ["get", "/v1/cluster/unsafe-files", "either"],
  ["get", "/v1/cluster/what-if", "either"],
  ["post", "/v1/cluster/invitations", "operator"],
  ["post", "/v1/cluster/nodes", "operator"],
  ["patch", "/v1/cluster/nodes/{id}", "operator"],
  ["delete", "/v1/cluster/nodes/{id}", "operator"],
  ["delete", "/v1/cluster/machines/{machine}", "operator"],
  ["post", "/v1/cluster/nodes/{id}/drain", "operator"],
  ["delete", "/v1/cluster/nodes/{id}/drain", "operator"],
  ["get", "/v1/cluster/nodes/{id}/drain", "operator"],
  ["post", "/v1/cluster/nodes/{id}/prune", "operator"],
  ["get", "/v1/remotes", "client"],
  ["get", "/v1/cluster/remotes", "operator"],
  ["post", "/v1/cluster/remotes", "operator"],
  ["patch", "/v1/cluster/remotes/{remote}", "operator"],
  ["delete", "/v1/cluster/remotes/{remote}", "operator"],
  ["delete", "/v1/cluster/remotes/{remote}/drain", "operator"],
  ["post", "/v1/cluster/remotes/{remote}/verify", "operator"],
  ["post", "/v1/cluster/remotes/{remote}/prune", "operator"],
  ["get", "/v1/cluster/remotes/{remote}/backups", "operator"],
  ["post", "/v1/cluster/remotes/{remote}/forget", "operator"],
  ["post", "/v1/cluster/remotes/{remote}/backups", "operator"],
  ["get", "/v1/cluster/mirrors", "operator"],
  ["post", "/v1/cluster/mirrors", "operator"],
  ["patch", "/v1/cluster/mirrors/{mirror}", "operator"],
  ["delete", "/v1/cluster/mirrors/{mirror}", "operator"],
  ["post", "/v1/cluster/mirrors/{mirror}/promote", "operator"],
  ["post", "/v1/cluster/mirrors/{mirror}/cancel", "operator"],
  ["get", "/v1/cluster/webhooks", "operator"],
  ["put", "/v1/cluster/webhooks/{webhook}", "operator"],
  ["delete", "/v1/cluster/webhooks/{webhook}", "operator"],
  ["post", "/v1/cluster/webhooks/{webhook}/pause", "operator"],
  ["post", "/v1/cluster/webhooks/{webhook}/resume", "operator"],
  ["post", "/v1/cluster/webhooks/{webhook}/test", "operator"],
  ["get", "/v1/cluster/notifications", "operator"],
  ["post", "/v1/cluster/notifications", "operator"],
  ["delete", "/v1/cluster/notifications/{target}", "operator"],
  ["post", "/v1/cluster/notifications/{target}/test", "operator"],
  ["post", "/v1/cluster/heartbeat/resume", "operator"],
  ["get", "/v1/cluster/jobs", "operator"],
  ["get", "/v1/cluster/plain-files", "operator"],
  ["put", "/v1/cluster/plain-files/job", "operator"],
  ["post", "/v1/cluster/leader", "operator"],
  ["post", "/v1/cluster/level", "operator"],
  ["post", "/v1/cluster/planned-stop", "operator"],
  ["patch", "/v1/cluster/settings", "operator"],
  ["post", "/v1/cluster/opt-outs/confirm", "operator"],
  ["get", "/v1/cluster/encryption-keys", "operator"],
  ["post", "/v1/cluster/encryption-keys/rotate", "operator"],
  ["post", "/v1/cluster/encryption-keys/start-over", "operator"],
  ["get", "/v1/cluster/backup", "operator"],
  ["post", "/v1/cluster/backup/confirm", "operator"],
  ["get", "/livez", "none"],
  ["get", "/readyz", "none"],
  ["get", "/stopz", "none"],
  ["get", "/metrics", "none"],
  ["get", "/problems/{code}", "none"],
  ["get", "/problems", "none"],
  ["get", "/openapi.json", "none"],
  ["get", "/docs", "none"],
  ["get", "/", "none"],
  ["get", "/console", "none"],
  ["get", "/console/", "none"],
  ["get", "/console/{file}", "none"],
];

/** The OpenAPI document cannot describe these. */
const webdav: typeof contract = ["/dav/{name}", "/dav"].flatMap((path) => [
  ["options", path, "none"],
  ..."propfind get put delete mkcol copy move proppatch lock unlock"
    .split(" ")
    .map((method) => [method, path, "client"] as const),
]);

/** A layer of the Express router's internal stack. */
interface RouterLayer {
  readonly handle: { readonly length: number };
  readonly route?: { readonly stack: readonly { readonly method?: string }[] };
}

describe("the router", async () => {
  const { app, routes, http, service } = await startApi();
  const layers: readonly RouterLayer[] = (app as unknown as { router: { stack: RouterLayer[] } }).router.stack;
  const stated = [...contract, ...webdav];
  const handlers = layers.flatMap((layer) => layer.route?.stack ?? []).filter(({ method }) => method !== undefined);

  test("contains only the declared routes and the error handler", () => {
    assert.equal(handlers.length, routes.length, "a handler that no route declared");
    const middleware = layers.filter((layer) => layer.route === undefined);
    assert.deepEqual(
      middleware.map(({ handle }) => handle.length),
      [4],
      "the error handler is the only middleware",
    );
  });

  test("has exactly the contract's routes with the contract's authentication rules", () => {
    const mounted = routes.map(({ method, path, auth }) => `${method} ${path} ${auth}`);
    assert.deepEqual(new Set(mounted), new Set(stated.map((each) => each.join(" "))));
    assert.equal(mounted.length, stated.length);
  });

  for (const [method, path, auth] of stated) {
    test(`${method.toUpperCase()} ${path} enforces its authentication rule (${auth}) before any other check`, async () => {
      const agent: Record<string, (path: string) => ReturnType<typeof http.get>> = http as never;
      const concrete = path.replace("{name}", "a%00").replace("{code}", "forbidden").replace("{id}", "n9");
      // An event stream never ends, and its headers are enough here.
      const send = agent[path.endsWith("/events") ? "head" : method];
      const replies = [
        await send?.(concrete),
        // WebDAV would refuse a well-formed request for its top folder with 403 too.
        await send?.(concrete).set({ Authorization: (await newClient(service)).basic, If: "(" }),
        await send?.(concrete).set("Authorization", `Bearer ${adminToken}`),
      ];
      const expected = {
        none: ["in", "in", "in"],
        client: [401, "in", 403],
        operator: [401, 403, "in"],
        either: [401, "in", "in"],
      }[auth];
      assert.deepEqual(
        replies.map((reply) => (reply?.status === 401 || reply?.status === 403 ? reply.status : "in")),
        expected,
      );
    });
  }
});

describe("/openapi.json", async () => {
  const { http, service } = await startApi();
  const { body: document } = await http.get("/openapi.json");
  const operations: readonly { method: string; path: string; operation: Record<string, never> }[] = Object.entries(
    document.paths,
  ).flatMap(([path, item]) =>
    Object.entries(item as Record<string, Record<string, never>>).map(([method, operation]) => ({
      method,
      path,
      operation,
    })),
  );

  test("is OpenAPI 3.1 and documents exactly the mounted routes", () => {
    assert.match(document.openapi, /^3\.1\./);
    const documented = operations.map(({ method, path }) => `${method} ${path}`);
    assert.deepEqual(documented.sort(), contract.map(([method, path]) => `${method} ${path}`).sort());
  });

  test("has examples that match their patterns", () => {
    const pairs: (readonly [pattern: string, example: string])[] = [];
    JSON.stringify(document, (_, value) => {
      if (typeof value?.pattern === "string" && "example" in value) pairs.push([value.pattern, value.example]);
      return value;
    });
    assert.ok(pairs.length > 0);
    for (const [pattern, example] of pairs) assert.match(example, new RegExp(pattern));
  });

  test("requires Retry-After only where every problem of a status has it", () => {
    const { responses } = document.paths["/v1/cluster/nodes/{id}"].delete;
    assert.equal(responses[409].headers["Retry-After"].required, false, "last-voter has none");
    assert.equal(responses[503].headers["Retry-After"].required, true);
  });

  test("documents every problem code", () => {
    const text = JSON.stringify(document.paths);
    const missing = problemCodes.filter((code) => !text.includes(`\`${code}\``));
    assert.deepEqual(missing.toSorted(), ["folder-not-found", "lock-not-found", "locked"], "only WebDAV has these");
  });

  test("documents the credentials that each route's authentication rule requires", () => {
    const schemes = { none: [], client: ["client"], operator: ["operator", "root"], either: ["client", "operator"] };
    for (const [method, path, auth] of contract) {
      const { operation } = operations.find((each) => each.method === method && each.path === path) ?? {};
      const security: readonly Record<string, unknown>[] = operation?.["security"] ?? [];
      assert.deepEqual(
        security.flatMap((each) => Object.keys(each)),
        schemes[auth],
        `${method} ${path}`,
      );
    }
  });

  test("documents the media types of /metrics and /v1/cluster, and every key of /v1/cluster", async () => {
    const operator = { Authorization: `Bearer ${adminToken}` };
    for (const path of ["/metrics", "/v1/cluster"]) {
      const { type } = await http.get(path).set(operator);
      assert.deepEqual(Object.keys(document.paths[path].get.responses[200].content), [type]);
    }
    const { body } = await http.get("/v1/cluster").set(operator);
    assert.deepEqual(clusterStatus.parse(body), body, "parsing would drop an undocumented key");
  });

  test("documents every response header of a file, and requires only headers that are sent", async () => {
    const auth = { Authorization: (await newClient(service)).basic };
    const fieldsOf = (path: string, method: string, status: number) =>
      Object.entries<{ required: boolean }>(document.paths[path][method].responses[status].headers);
    const deposited = await http.put("/v1/files/told").set(auth).set("Prefer", "wait=0").send("bytes");
    const record = await http.get("/v1/records/told").set(auth);
    const range = await http.get("/v1/files/told").set(auth).set("Range", "bytes=0-1");
    for (const [{ headers }, documentedHeaders] of [
      [deposited, fieldsOf("/v1/files/{name}", "put", 201)],
      [record, fieldsOf("/v1/records/{name}", "get", 200)],
      [range, fieldsOf("/v1/files/{name}", "get", 206)],
    ] as const) {
      assert.ok(documentedHeaders.length > 0);
      for (const [name, { required }] of documentedHeaders) assert.ok(!required || headers[name.toLowerCase()], name);
      const apiHeaders = Object.keys(headers).filter((name) =>
        /^(deposito-|etag|repr-|location|preference-)/.test(name),
      );
      assert.deepEqual(
        apiHeaders.filter((name) => !documentedHeaders.some(([each]) => each.toLowerCase() === name)),
        [],
      );
    }
  });

  test("gives each operation a unique camelCase operationId", () => {
    const names = operations.map(({ operation }) => String(operation["operationId"]));
    assert.deepEqual(
      names.filter((name) => !/^[a-z]+([A-Z][a-z]+)+$/.test(name) || /v1/i.test(name)),
      [],
    );
    assert.equal(new Set(names).size, names.length);
  });

  test("has no media ranges, which code generators omit or send literally", () => {
    const bodies = operations.flatMap(({ operation }) => [
      operation["requestBody"] ?? {},
      ...Object.values<object>(operation["responses"] ?? {}),
    ]);
    const types = bodies.flatMap((body: { content?: object }) => Object.keys(body.content ?? {}));
    assert.ok(types.length > 0);
    assert.deepEqual(
      types.filter((type) => type.includes("*")),
      [],
    );
  });

  test("has no boolean enum, for which generated Java does not compile", () => {
    assert.doesNotMatch(JSON.stringify(document), /"(?:enum|const)":\[?(?:true|false)/);
  });

  test("documents no body for a response to HEAD", () => {
    for (const { method, path, operation } of operations) {
      if (method !== "head") continue;
      for (const [status, response] of Object.entries<object>(operation["responses"] ?? {}))
        assert.ok(!("content" in response), `${path}: ${status}`);
    }
  });

  test("takes its server URL from the Host header, because a proxy may change the address", async () => {
    const serversAt = async (host: string) => (await http.get("/openapi.json").set("Host", host)).body.servers;
    assert.deepEqual(await serversAt("files.example.org:8080"), [{ url: "http://files.example.org:8080" }]);
    assert.deepEqual(await serversAt("no host"), [{ url: "/" }]);
  });

  test("has no unresolved references", () => {
    for (const [, path = ""] of JSON.stringify(document).matchAll(/"\$ref":"#\/([^"]+)"/g)) {
      let found: unknown = document;
      for (const key of path.split("/")) found = Object(found)[key];
      assert.ok(found !== undefined, path);
    }
  });

  test("is compressed for clients that accept gzip", async () => {
    const reply = await http.get("/openapi.json").set("Accept-Encoding", "gzip");
    assert.equal(reply.headers["content-encoding"], "gzip");
    assert.deepEqual(reply.body, document);
    assertProblem(await http.get("/openapi.json/").set("Accept-Encoding", "gzip"), "no-such-route");
  });
});
