import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { DepositoClient, NodesUnreachable } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";
import { freePorts } from "../../support/free-ports.ts";

const origin = "http://app.example";

/** Makes this process act like a browser page of `origin`, which cannot read responses that CORS does not allow. */
function mockBrowserPage(t: TestContext, isBroken: () => boolean = () => false): void {
  const { fetch } = globalThis;
  t.mock.method(globalThis, "fetch", async (input: string | URL | Request, init?: RequestInit) => {
    if (isBroken() && init?.mode !== "no-cors") throw new TypeError("Failed to fetch");
    const headers = new Headers(init?.headers);
    headers.set("origin", origin);
    const response = await fetch(input, { ...init, headers });
    const allowed = response.headers.get("access-control-allow-origin");
    if (init?.mode !== "no-cors" && allowed !== origin && allowed !== "*") throw new TypeError("Failed to fetch");
    return response;
  });
  Object.assign(globalThis, { location: { origin } });
  t.after(() => Reflect.deleteProperty(globalThis, "location"));
}

describe("Library: in a page of another origin", async () => {
  const [closed, open] = [await startApi(), await startApi({ corsOrigins: [origin] })];
  const clientOf = ({ port, client }: typeof open) =>
    new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], ...client, retry: { timeoutMs: 0 } });

  test("the error says that the nodes do not allow the origin, and names the setting", async (t) => {
    mockBrowserPage(t);
    await assert.rejects(clientOf(closed).account(), {
      slug: "forbidden",
      detail: /http:\/\/app\.example.*corsOrigins/,
    });
    assert.equal((await clientOf(open).account()).clientId, open.client.clientId);
  });

  test("the client tries the next node, which may allow the origin", async (t) => {
    mockBrowserPage(t);
    const endpoints = [closed, open].map(({ port }) => `http://127.0.0.1:${port}`);
    assert.equal((await new DepositoClient({ endpoints, ...open.client }).account()).clientId, open.client.clientId);
  });

  test("a broken connection to a node that has responded before is not a CORS refusal", async (t) => {
    let isBroken = false;
    mockBrowserPage(t, () => isBroken);
    const client = clientOf(open);
    await client.account();
    isBroken = true;
    await assert.rejects(client.account(), NodesUnreachable);
  });

  test("a node that is down is not a CORS refusal", async (t) => {
    mockBrowserPage(t);
    const [port = 0] = await freePorts(1);
    await assert.rejects(clientOf({ ...closed, port }).account(), NodesUnreachable);
  });
});
