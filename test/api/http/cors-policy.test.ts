import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { assertProblem } from "../support/problem-assertions.ts";
import { startApi } from "../support/running-api.ts";

const app = "https://app.example.org";
const evil = "https://evil.example";

describe("cross-origin pages", async () => {
  const api = await startApi();
  const { http, client } = api;
  const auth = { Authorization: client.basic };
  const nodeHost = `127.0.0.1:${api.port}`;

  test("are refused on every route that changes state", async () => {
    const changing = api.routes.filter(({ method }) => !/^(get|head|options)$/.test(method));
    assert.ok(changing.length > 10);
    for (const { method, path } of changing) {
      const at = path.replace(/\{\w+\}/, "x");
      for (const origin of [evil, "null", `http://${nodeHost}.evil.example`])
        assertProblem(await http[method as "put"](at).set({ ...auth, Origin: origin }), "forbidden");
      assertProblem(await http[method as "put"](at).set({ ...auth, "Sec-Fetch-Site": "cross-site" }), "forbidden");
    }
    assert.equal((await http.get("/v1/clients/me").set(auth)).status, 200, "the secret was rotated");
  });

  test("may send reads, but get no CORS header that lets them see the response", async () => {
    const reply = await http.get("/v1/clients/me").set({ ...auth, Origin: evil });
    assert.equal(reply.status, 200);
    assert.equal(reply.headers["access-control-allow-origin"], undefined);
    assert.equal((await http.head("/v1/clients/me").set({ ...auth, Origin: evil })).status, 200);
  });

  test("are distinguished from the node's own pages, also behind a proxy, and from non-browser clients", async () => {
    const variants: readonly Record<string, string>[] = [
      {},
      { Origin: `http://${nodeHost}` },
      { Origin: "https://files.example", "Sec-Fetch-Site": "same-origin" },
      { Origin: "https://files.example", "X-Forwarded-Host": "files.example:443, inner" },
      // Plain HTTP behind a proxy that sets no forwarding headers: only an allowed page can send a custom header.
      { Origin: "http://files.example", "Idempotency-Key": `"${randomUUID()}"` },
    ];
    for (const headers of variants)
      assert.ok(
        (
          await http
            .put("/v1/files/a")
            .set({ ...auth, ...headers })
            .send("a")
        ).ok,
        JSON.stringify(headers),
      );
    assert.equal(api.cluster.node(0).replication.totals().files, 1);
  });
});

describe("pages from allowed origins", async () => {
  const { http, client } = await startApi({ corsOrigins: [app] });
  const auth = { Authorization: client.basic };

  test("may read and write with their credentials, and responses have Vary: Origin", async () => {
    const reply = await http
      .put("/v1/files/a")
      .set({ ...auth, Origin: app })
      .send("a");
    assert.equal(reply.status, 201);
    assert.equal(reply.headers["access-control-allow-origin"], app);
    assert.equal(reply.headers["access-control-expose-headers"], "*");
    assert.equal(reply.headers["access-control-allow-credentials"], undefined);
    for (const headers of [{}, { Origin: app }, { Origin: evil }]) {
      const read = await http.get("/v1/files/a").set({ ...auth, ...headers });
      assert.match(read.headers["vary"] ?? "", /Origin/);
      assert.equal(
        read.headers["access-control-allow-origin"],
        "Origin" in headers && headers.Origin === app ? app : undefined,
      );
    }
    const others = [http.get("/v1/records?prefix=a"), http.get("/v1/files/missing"), http.post("/v1/uploads")];
    for (const pending of others)
      assert.match((await pending.set({ ...auth, "Tus-Resumable": "1.0.0" })).headers["vary"] ?? "", /Origin/);
  });

  test("pass the preflight on every route, and other origins do not", async () => {
    const preflight = { "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization" };
    for (const path of ["/v1/files/a", "/v1/uploads", "/v1/uploads/x", "/v1/clients/me/secret"]) {
      const reply = await http.options(path).set({ ...preflight, Origin: app });
      assert.equal(reply.status, 204);
      assert.equal(reply.headers["access-control-allow-origin"], app);
      assert.match(reply.headers["access-control-allow-headers"] ?? "", /Authorization/);
      const refused = await http.options(path).set({ ...preflight, Origin: evil });
      assert.equal(refused.headers["access-control-allow-origin"], undefined);
    }
  });

  test("need no other header than Authorization for a POST without a body", async () => {
    const { http, client } = await startApi({ corsOrigins: [app] });
    const headers = { Authorization: client.basic, Origin: app, "Sec-Fetch-Site": "cross-site" };
    assert.equal((await http.post("/v1/clients/me/secret").set(headers)).status, 200);
  });

  test("can read error responses", async () => {
    const reply = await http.get("/v1/files/missing").set({ ...auth, Origin: app });
    assertProblem(reply, "file-not-found");
    assert.equal(reply.headers["access-control-allow-origin"], app);
  });

  test("are the only pages that may write: other origins are still refused", async () => {
    assertProblem(
      await http
        .put("/v1/files/a")
        .set({ ...auth, Origin: evil })
        .send("b"),
      "forbidden",
    );
  });
});

describe("pages from any origin, if the configuration allows all origins", async () => {
  const { http, client } = await startApi({ corsOrigins: ["*"] });

  test("may use explicit credentials, but not those that a browser adds to a form", async () => {
    const auth = { Authorization: client.basic, Origin: evil };
    const reply = await http.put("/v1/files/a").set(auth).send("a");
    assert.deepEqual([reply.status, reply.headers["access-control-allow-origin"]], [201, "*"]);
    const cacheable = await http.get("/v1/files/a").set("Authorization", client.basic);
    assert.equal(
      cacheable.headers["access-control-allow-origin"],
      "*",
      "a browser may later serve the cached response to a page",
    );
    assert.equal((await http.post("/v1/clients").set("Origin", evil)).status, 201);
    assertProblem(await http.post("/v1/clients/me/secret").set(auth), "forbidden");
    assertProblem(await http.post("/v1/clients/me/secret").set(auth).type("form").send("a=b"), "forbidden");
    const fromScript = { ...auth, "X-Requested-With": "app" };
    assert.equal((await http.post("/v1/clients/me/secret").set(fromScript)).status, 200);
  });
});
