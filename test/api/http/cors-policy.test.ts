import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { assertProblem } from "../support/problem-assertions.ts";
import { startApi } from "../support/running-api.ts";

const app = "https://app.example.org";
const evil = "https://evil.example";

describe("pages of other sites", async () => {
  const api = await startApi();
  const { http, client } = api;
  const auth = { Authorization: client.basic };
  const own = `127.0.0.1:${api.port}`;

  test("may change nothing, at any route that changes something", async () => {
    const changing = api.routes.filter(({ method }) => !/^(get|head|options)$/.test(method));
    assert.ok(changing.length > 10);
    for (const { method, path } of changing) {
      const at = path.replace(/\{\w+\}/, "x");
      for (const origin of [evil, "null", `http://${own}.evil.example`])
        assertProblem(await http[method as "put"](at).set({ ...auth, Origin: origin }), "forbidden");
      assertProblem(await http[method as "put"](at).set({ ...auth, "Sec-Fetch-Site": "cross-site" }), "forbidden");
    }
    assert.equal((await http.get("/v1/clients/me").set(auth)).status, 200, "the secret is another one");
  });

  test("may ask, as far as a browser lets them read the answer: it does not", async () => {
    const reply = await http.get("/v1/clients/me").set({ ...auth, Origin: evil });
    assert.equal(reply.status, 200);
    assert.equal(reply.headers["access-control-allow-origin"], undefined);
    assert.equal((await http.head("/v1/clients/me").set({ ...auth, Origin: evil })).status, 200);
  });

  test("are told apart from the node's own behind a proxy too, and from programs that are no browser", async () => {
    const asked: readonly Record<string, string>[] = [
      {},
      { Origin: `http://${own}` },
      { Origin: "https://files.example", "Sec-Fetch-Site": "same-origin" },
      { Origin: "https://files.example", "X-Forwarded-Host": "files.example:443, inner" },
      // Over plain HTTP behind a proxy that names no client: what only a page that may can send.
      { Origin: "http://files.example", "Idempotency-Key": `"${randomUUID()}"` },
    ];
    for (const headers of asked)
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

describe("pages of origins that the configuration allows", async () => {
  const { http, client } = await startApi({ corsOrigins: [app] });
  const auth = { Authorization: client.basic };

  test("may change and read what their credentials open, and a cache keeps answers to them apart", async () => {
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
    for (const asked of others)
      assert.match((await asked.set({ ...auth, "Tus-Resumable": "1.0.0" })).headers["vary"] ?? "", /Origin/);
  });

  test("learn beforehand that they may, at every route; others learn nothing", async () => {
    const asked = { "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization" };
    for (const path of ["/v1/files/a", "/v1/uploads", "/v1/uploads/x", "/v1/clients/me/secret"]) {
      const reply = await http.options(path).set({ ...asked, Origin: app });
      assert.equal(reply.status, 204);
      assert.equal(reply.headers["access-control-allow-origin"], app);
      assert.match(reply.headers["access-control-allow-headers"] ?? "", /Authorization/);
      const refused = await http.options(path).set({ ...asked, Origin: evil });
      assert.equal(refused.headers["access-control-allow-origin"], undefined);
    }
  });

  test("are told of refusals as well", async () => {
    const reply = await http.get("/v1/files/missing").set({ ...auth, Origin: app });
    assertProblem(reply, "file-not-found");
    assert.equal(reply.headers["access-control-allow-origin"], app);
  });

  test("are the only ones: others may still change nothing", async () => {
    assertProblem(
      await http
        .put("/v1/files/a")
        .set({ ...auth, Origin: evil })
        .send("b"),
      "forbidden",
    );
  });
});

describe("pages of any origin, where the configuration allows all", async () => {
  const { http, client } = await startApi({ corsOrigins: ["*"] });

  test("may use credentials of their own, and never those that a browser adds to a form", async () => {
    const auth = { Authorization: client.basic, Origin: evil };
    const reply = await http.put("/v1/files/a").set(auth).send("a");
    assert.deepEqual([reply.status, reply.headers["access-control-allow-origin"]], [201, "*"]);
    const kept = await http.get("/v1/files/a").set("Authorization", client.basic);
    assert.equal(kept.headers["access-control-allow-origin"], "*", "a browser may give it to a page later");
    assert.equal((await http.post("/v1/clients").set("Origin", evil)).status, 201);
    assertProblem(await http.post("/v1/clients/me/secret").set(auth), "forbidden");
    assertProblem(await http.post("/v1/clients/me/secret").set(auth).type("form").send("a=b"), "forbidden");
    const asked = { ...auth, "X-Requested-With": "app" };
    assert.equal((await http.post("/v1/clients/me/secret").set(asked)).status, 200);
  });
});
