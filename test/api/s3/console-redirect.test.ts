import assert from "node:assert/strict";
import { test } from "node:test";
import { consoleUrlOf } from "../../../node/api/s3/server.ts";
import type { NodeId } from "../../../node/base/ids.ts";

const self = "n1" as NodeId;
const config = { adminToken: "", registration: "open", limits: { maxFileBytes: 1, uploadIdleMs: 1 } } as const;

function urlFor(host: string | undefined, { apiHost = "node.test", isSecure = false, console = true } = {}) {
  const endpoints = () => [{ id: self, api: { host: apiHost, port: 9001 }, isSecure }];
  return consoleUrlOf({ config: { ...config, console }, self, endpoints, s3: { host: "node.test", port: 9000 } }, host);
}

test("Console redirect: it keeps the host name that the browser used, unless the console has its own", () => {
  assert.equal(urlFor("localhost:9000"), "http://localhost:9001/console");
  assert.equal(urlFor("[::1]:9000", { isSecure: true }), "https://[::1]:9001/console");
  assert.equal(urlFor("node.test:9000", { apiHost: "admin.test" }), "http://admin.test:9001/console");
  assert.equal(urlFor("localhost:9000", { apiHost: "127.0.0.1" }), "http://127.0.0.1:9001/console");
});

test("Console redirect: there is none if the console is off, or the browser might reach something else", () => {
  assert.equal(urlFor("localhost:9000", { console: false }), undefined);
  for (const host of ["localhost:19000", "s3.test", "", undefined]) assert.equal(urlFor(host), undefined, String(host));
  assert.equal(urlFor("node.test:9000", { apiHost: "127.0.0.1" }), undefined);
});
