import assert from "node:assert/strict";
import { test } from "node:test";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { startS3Nodes } from "../../api/s3/support/start-server.ts";

test("Problems: a policy from release 0.5 is a warning until it is stored again", async () => {
  const cluster = await startS3Nodes();
  const { service, replication } = cluster.node(0);
  const { grant, client: clientId } = cluster;
  const statement = { Effect: "Allow", Action: "s3:DeleteObject", Resource: "arn:aws:s3:::docs/*" };
  const document = JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
  const rights = [{ prefix: "docs/", actions: ["delete"] }] as const;
  await proposeAs(grant, replication, { type: "set-policy", clientId, policy: "old", document, rights, at: 1 });
  await service.policies.set(grant, { name: "new", document });
  const api = await HttpClient.open(cluster, 0);
  const status = async () => (await api.request("GET", "/v1/cluster")).text;

  assert.match(await status(), /"code":"policies-translated","severity":"warning".*"policies":\["old"\]/);
  await service.policies.set(grant, { name: "old", document: document.replace('"Effect"', '"Sid":"New","Effect"') });
  assert.doesNotMatch(await status(), /policies-translated/);
});
