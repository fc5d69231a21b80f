import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientEntry, ClientKeys, MadeKey } from "../../../../client/wire.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { HttpClient, operatorToken } from "../../s3/support/http-client.ts";

test("Last use: neither a client nor a key is reported as used before it was created", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const api = await HttpClient.open(cluster, 0);
  const json = async <T>(...request: Parameters<HttpClient["request"]>) =>
    JSON.parse((await api.request(...request)).text) as T;
  const minuteMs = 60_000;
  cluster.clock.advance(minuteMs - (cluster.clock.wallMs() % minuteMs) + minuteMs / 2);
  const as = await json<{ clientId: string; secret: string }>("POST", "/v1/clients");
  const newKey = { as, headers: { "content-type": "application/json" }, body: '{"can":"read"}' };
  const { keyId, secret } = await json<MadeKey>("POST", "/v1/keys", newKey);
  const readKey = async () => (await json<ClientKeys>("GET", "/v1/keys", { as: { clientId: keyId, secret } })).keys[0];
  assert.equal((await json<ClientKeys>("GET", "/v1/keys", { as })).keys[0]?.lastUsedAt, null);
  assert.notEqual((await readKey())?.lastUsedAt, null, "the node that saw the use reports it at once");
  const headers = { authorization: `Bearer ${operatorToken}` };
  const readClient = () => json<ClientEntry>("GET", `/v1/clients/${as.clientId}`, { headers });
  cluster.clock.advance(minuteMs);
  await cluster.until(async () => (await readClient()).lastUsedAt !== null, "the use is recorded");
  const client = await readClient();
  // A request with the key itself would be a later use.
  const [key] = (await json<ClientKeys>("GET", "/v1/keys", { as })).keys;
  assert.deepEqual([key?.lastUsedAt, client.lastUsedAt], [key?.createdAt, client.createdAt]);
});
