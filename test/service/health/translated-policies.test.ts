import assert from "node:assert/strict";
import { test } from "node:test";
import { proposeAs } from "../../../node/service/request/propose.ts";
import { startS3Nodes } from "../../api/s3/support/start-server.ts";

test("Problems: a policy from release 0.5 is a warning until it is stored again", async () => {
  const cluster = await startS3Nodes();
  const { service, replication, metrics } = cluster.node(0);
  const { grant, client: clientId } = cluster;
  const statement = { Effect: "Allow", Action: "s3:DeleteObject", Resource: "arn:aws:s3:::docs/*" };
  const document = JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
  const rights = [{ prefix: "docs/", actions: ["delete"] }] as const;
  await proposeAs(grant, replication, { type: "set-policy", clientId, policy: "old", document, rights, at: 1 });
  await service.policies.set(grant, { name: "new", document });
  const reported = async () => {
    await service.refreshFacts();
    return (await metrics.metrics()).match(/code="policies-translated",severity="\w+"/g);
  };

  assert.deepEqual(await reported(), ['code="policies-translated",severity="warning"']);
  await service.policies.set(grant, { name: "old", document: document.replace('"Effect"', '"Sid":"New","Effect"') });
  assert.equal(await reported(), null);
});
