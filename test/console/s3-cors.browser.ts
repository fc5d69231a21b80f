/** A table of origins, rules, methods and credentials: what Chromium tells a page, and what S3 has stored afterwards. */

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { createServer } from "node:http";
import { test } from "node:test";
import aws4 from "aws4";
import { S3Client } from "../api/s3/support/s3-client.ts";
import { startS3Nodes } from "../api/s3/support/start-server.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { openBrowser } from "./support/console-user.ts";

const methods = ["GET", "HEAD", "PUT", "DELETE", "POST"] as const;
type Method = (typeof methods)[number];
const successes = { GET: 200, HEAD: 200, PUT: 200, DELETE: 204, POST: 204 };

interface Row {
  readonly list: "page" | "other" | "*";
  readonly rule?: "page" | "other" | "*";
  /** The methods of the rule. Defaults to all. */
  readonly only?: readonly Method[];
  readonly allows: "credentials" | "no credentials" | "nothing";
}

const table: readonly Row[] = [
  { list: "*", allows: "no credentials" },
  { list: "page", allows: "credentials" },
  { list: "other", allows: "nothing" },
  { list: "other", rule: "page", allows: "credentials" },
  { list: "other", rule: "*", allows: "no credentials" },
  { list: "*", rule: "page", only: ["GET", "PUT"], allows: "credentials" },
  { list: "*", rule: "other", allows: "nothing" },
  { list: "page", rule: "other", allows: "nothing" },
];

interface Call {
  readonly url: string;
  readonly init: Pick<RequestInit, "method" | "mode" | "credentials"> & {
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string;
  };
  readonly fields?: Readonly<Record<string, string>>;
}

/** Runs in the page. */
async function send({ url, init, fields }: Call): Promise<number | "blocked"> {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields ?? {})) form.set(name, value);
  form.set("file", new Blob(["new"]));
  return await fetch(url, { ...init, ...(fields && { body: form }) }).then(
    ({ status }) => status,
    () => "blocked" as const,
  );
}

function corsDocument(origin: string, allowed: readonly Method[] = methods): string {
  const rule = allowed.map((method) => `<AllowedMethod>${method}</AllowedMethod>`).join("");
  return `<CORSConfiguration><CORSRule><AllowedOrigin>${origin}</AllowedOrigin>${rule}</CORSRule></CORSConfiguration>`;
}

test("S3 CORS: a page gets what the rules allow, and what it sees fail has not happened", async (t) => {
  const page = await (await openBrowser(t)).newPage();
  const cluster = await startS3Nodes();
  const site = createServer((_, response) => response.setHeader("Content-Type", "text/html").end("<title>app</title>"));
  const origins = { page: `http://localhost:${await listenOnFreePort(site)}`, other: "https://other.test", "*": "*" };
  let count = 0;

  async function createBucket(
    { list, rule, only }: Omit<Row, "allows">,
    { isPublic = false, hostname = "127.0.0.1" } = {},
  ) {
    const s3 = await S3Client.openForOrigins(cluster, [origins[list]]);
    const name = `bucket-${count++}`;
    const host = `${hostname}:${s3.port}`;
    const put = async (path: string, body = "") => assert.ok((await s3.request("PUT", path, { body })).status < 300);
    await put(`/${name}`);
    if (rule !== undefined) await put(`/${name}?cors`, corsDocument(origins[rule], only));
    const Action = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"];
    const Statement = [{ Effect: "Allow", Principal: "*", Action, Resource: `arn:aws:s3:::${name}/*` }];
    if (isPublic) await put(`/${name}?policy`, JSON.stringify({ Version: "2012-10-17", Statement }));
    await page.goto(origins.page);

    function callOf(method: Method, key: string, way: string, secret: string): Call {
      const path = `/${name}/${key}`;
      const init = { method, ...(method === "PUT" && { body: "new" }) };
      if (method === "POST") {
        const policy = btoa(
          JSON.stringify({ expiration: "2999-01-01T00:00:00Z", conditions: [{ bucket: name }, { key }] }),
        );
        const signature = createHmac("sha1", secret).update(policy).digest("base64");
        const fields = { key, ...(way !== "unsigned" && { AWSAccessKeyId: cluster.client, policy, signature }) };
        // A header of its own gives the form a preflight.
        return {
          url: `http://${host}/${name}`,
          init: { method, headers: way === "header" ? { "x-app": "1" } : {} },
          fields,
        };
      }
      if (way === "unsigned") return { url: `http://${host}${path}`, init };
      const headers = s3.sign(method, path, { ...init, headers: { host }, as: { clientId: cluster.client, secret } });
      if (way === "header") return { url: `http://${host}${path}`, init: { ...init, headers } };
      const link = {
        host,
        method,
        path: `${path}?X-Amz-Date=${headers["x-amz-date"]}`,
        service: "s3",
        signQuery: true,
      };
      return {
        url: `http://${host}${aws4.sign(link, { accessKeyId: cluster.client, secretAccessKey: secret }).path}`,
        init,
      };
    }

    /** Sends a request for a fresh object, and checks the result and the object. */
    async function check(
      method: Method,
      way: string,
      expected: number | "blocked",
      { init = {} as Call["init"], secret = cluster.secret, run = (call: Call) => page.evaluate(send, call) } = {},
    ) {
      const key = `key-${count++}`;
      await put(`/${name}/${key}`, "old");
      const call = callOf(method, key, way, secret);
      const told = await run({ ...call, init: { ...call.init, ...init } });
      const { status, text } = await s3.request("GET", `/${name}/${key}`);
      const changed = { GET: "old", HEAD: "old", PUT: "new", POST: "new", DELETE: "missing" }[method];
      const stored = expected !== "blocked" && expected < 300 ? changed : "old";
      const request = { method, way, hostname, init };
      assert.deepEqual(
        { request, told, stored: status === 404 ? "missing" : text },
        { request, told: expected, stored },
      );
    }
    return { s3, name, check };
  }

  for (const row of table)
    await t.test(`list ${row.list}, rule ${row.rule ?? "none"}: allows ${row.allows}`, async () => {
      for (const way of ["link", "header", "unsigned"]) {
        const { check } = await createBucket(row, { isPublic: way === "unsigned" });
        for (const method of methods) {
          const isRuled = row.allows !== "nothing" && (row.only ?? methods).includes(method);
          const isAllowed = isRuled || (method === "POST" && row.list !== "other");
          const result = isAllowed ? successes[method] : "blocked";
          const takesCredentials =
            (isRuled && row.allows === "credentials") ||
            (method === "POST" && (way !== "header" || row.list === "page"));
          await check(method, way, takesCredentials ? result : "blocked", { init: { credentials: "include" } });
          await check(method, way, result, { init: { credentials: "omit" } });
        }
      }
    });

  await t.test("a page that only the bucket's rule names can read authentication errors", async () => {
    const { check } = await createBucket({ list: "other", rule: "page" });
    for (const way of ["link", "header", "unsigned"])
      for (const method of methods)
        await check(method, way, 403, { secret: "wrong", init: { credentials: "include" } });
  });

  await t.test("another client's rule for a bucket of the same name allows nothing", async () => {
    const { s3, name, check } = await createBucket({ list: "other" });
    const { client, secret } = await cluster.node(0).service.registerClient(undefined);
    const as = { clientId: client.clientId, secret };
    await s3.request("PUT", `/${name}`, { as });
    assert.equal((await s3.request("PUT", `/${name}?cors`, { as, body: corsDocument(origins.page) })).status, 200);
    for (const way of ["link", "header"]) for (const method of methods) await check(method, way, "blocked");
  });

  await t.test("a preflight from an origin that no rule allows does not reveal a private bucket", async () => {
    for (const list of ["*", "other"] as const) {
      const { s3, name } = await createBucket({ list, rule: "other" });
      const preflight = async (path: string) => {
        const asked = { origin: origins.page, "access-control-request-method": "PUT" };
        const { status, headers } = await s3.send("OPTIONS", path, { headers: asked });
        return [status, Object.entries(headers).filter(([field]) => /^(?:access-control-|vary)/.test(field))];
      };
      for (const query of ["", `?X-Amz-Credential=${cluster.client}&X-Amz-Signature=0`])
        assert.deepEqual(await preflight(`/${name}/a${query}`), await preflight(`/missing/a${query}`));
    }
  });

  await t.test("the rules limit scripts, but neither HTML forms nor other programs", async () => {
    const submit = async ({ url, fields }: Call) => {
      const inputs = Object.entries(fields ?? {}).map(([name, value]) => `<input name="${name}" value="${value}">`);
      await page.setContent(
        `<form method="post" enctype="multipart/form-data" action="${url}">${inputs.join("")}<input type="file" name="file"></form>`,
      );
      await page.setInputFiles("[type=file]", { name: "a", mimeType: "text/plain", buffer: Buffer.from("new") });
      const [response] = await Promise.all([
        page.waitForResponse(url),
        page.evaluate(() => document.forms[0]?.submit()),
      ]);
      return response.status();
    };
    // Over plain HTTP, Chromium sends `Sec-Fetch-*` only to the first of these.
    for (const hostname of ["127.0.0.1", "s3.test"]) {
      const ruled = await createBucket({ list: "*", rule: "other" }, { hostname });
      await ruled.check("PUT", "link", "blocked");
      const { check } = await createBucket({ list: "other", rule: "other" }, { hostname });
      await check("POST", "link", "blocked");
      await check("POST", "link", 204, { run: submit });
    }
    const { check } = await createBucket({ list: "other" });
    await check("POST", "link", 0, { init: { mode: "no-cors" } });
    for (const method of methods)
      await check(method, "link", successes[method], { run: send, init: { headers: { origin: origins.page } } });
  });
});
