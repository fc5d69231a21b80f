import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { createConsoleLoader } from "../../../../node/startup/console-page.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { assertProblem } from "../../support/problem-assertions.ts";
import { startApi } from "../../support/running-api.ts";

describe("/console", async () => {
  const api = await startApi();
  const { http, endpoints } = api;
  api.endpoints = [];
  const folder = temporaryFolder({ after });
  const script = "const text = 'as it was built';";
  const integrity = `sha256-${createHash("sha256").update(script).digest("base64")}`;

  test("is the redirect target of / and /console/, under whatever path a proxy adds", async () => {
    for (const path of ["/", "/console/"]) {
      const { status, headers } = await http.get(path);
      const target = new URL(headers["location"] ?? "", `https://files.test/store${path}`);
      assert.deepEqual([status, target.href], [302, "https://files.test/store/console"]);
    }
  });

  test("explains how to build a missing console, and serves the console once it is built", async () => {
    const page = createConsoleLoader(join(folder, "later"));
    assert.equal(await page(), undefined);
    const reply = await http.get("/console");
    assert.deepEqual([reply.status, reply.headers["cache-control"]], [503, "no-store"]);
    assert.match(reply.text, /npm run build/);
    assertProblem(await http.get("/console/index.js"), "no-such-route");

    const scriptTag = `<script src="/console/index-4711.js" integrity="${integrity}"></script>`;
    writeFileSync(join(folder, "index.html"), `<!doctype html><title>console</title>${scriptTag}`);
    writeFileSync(join(folder, "index-4711.js"), script);
    writeFileSync(join(folder, "made-of"), "no part of the page");
    api.page = await createConsoleLoader(folder)();
    assert.deepEqual([...(api.page?.keys() ?? [])].toSorted(), ["index-4711.js", "index.html"]);
  });

  test("is loaded again after a failed load", async () => {
    const directory = join(folder, "busy");
    writeFileSync(directory, "no folder");
    const page = createConsoleLoader(directory);
    await assert.rejects(page());
    rmSync(directory);
    mkdirSync(directory);
    writeFileSync(join(directory, "index.html"), "there");
    assert.equal((await page())?.size, 1);
    rmSync(directory, { recursive: true });
  });

  test("has a content security policy that allows only its own built scripts and forbids framing", async () => {
    const { status, headers, text } = await http.get("/console");
    assert.equal(status, 200);
    assert.equal(headers["content-type"], "text/html; charset=utf-8");
    assert.match(text, /<title>console/);
    const policy = headers["content-security-policy"] ?? "";
    assert.doesNotMatch(policy, /unsafe|http|\*/);
    for (const rule of [
      "default-src 'none'",
      `script-src '${integrity}'`,
      "connect-src 'self'",
      "frame-ancestors 'none'",
    ])
      assert.ok(policy.split("; ").includes(rule), rule);
  });

  test("may connect to the other nodes under the host name that the browser uses, but does not reveal them through a proxy", async () => {
    const { port } = api;
    const addresses = [
      { host: "127.0.0.1", port },
      { host: "127.0.0.1", port: 5 },
      { host: "::2", port: 6 },
    ];
    api.endpoints = endpoints.map((endpoint, at) => ({
      ...endpoint,
      api: addresses[at] ?? endpoint.api,
      isSecure: at === 2,
    }));
    const allowed = async (host: string) => {
      const { headers } = await http.get("/console").set("Host", host);
      return /connect-src ([^;]*)/.exec(headers["content-security-policy"] ?? "")?.[1];
    };
    assert.equal(await allowed(`depot.test:${port}`), "'self' http://depot.test:5 https://[::2]:6");
    assert.equal(await allowed("files.example"), "'self'");
    const preflight = (origin: string) =>
      http
        .options("/v1/files/a")
        .set({ Host: `depot.test:${port}`, Origin: origin, "Access-Control-Request-Method": "PUT" });
    assert.equal(
      (await preflight("http://depot.test:5")).headers["access-control-allow-origin"],
      "http://depot.test:5",
    );
    assert.equal((await preflight("http://depot.test:7")).headers["access-control-allow-origin"], undefined);
    api.endpoints = [];
  });

  test("is revalidated on every request, and its assets are cached as immutable", async () => {
    const page = await http.get("/console");
    assert.equal(page.headers["cache-control"], "no-cache");
    const again = await http.get("/console").set("If-None-Match", page.headers["etag"] ?? "");
    assert.deepEqual([again.status, again.text], [304, ""]);
    const part = await http.get("/console/index-4711.js");
    assert.match(part.headers["cache-control"] ?? "", /immutable/);
    assert.equal(part.headers["content-type"], "text/javascript; charset=utf-8");
  });

  test("is compressed only for clients that accept gzip, with the same content", async () => {
    for (const [accepted, coding] of [
      ["gzip", "gzip"],
      ["identity", undefined],
    ] as const) {
      const reply = await http.get("/console/index-4711.js").set("Accept-Encoding", accepted);
      assert.equal(reply.headers["content-encoding"], coding);
      assert.match(reply.headers["vary"] ?? "", /Accept-Encoding/);
      assert.equal(reply.text, script);
    }
  });

  test("serves only its own assets", async () => {
    for (const path of [
      "/console/made-of",
      "/console/index.html",
      "/console/..%2fpackage.json",
      "/console/index.html/x",
    ])
      assertProblem(await http.get(path), "no-such-route");
  });
});
