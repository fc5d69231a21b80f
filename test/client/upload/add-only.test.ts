import assert from "node:assert/strict";
import { test } from "node:test";
import { visitFolder } from "../../../client/base/folder-links.ts";
import { DepositoClient } from "../../../client/index.ts";
import { linkIdOf } from "../../../node/catalog/model/key-names.ts";
import { hashSecret } from "../../../node/service/request/grant.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

test("Library: after a resumable upload, only a caller that may read the record asks for it", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const { service } = cluster.node(0);
  const statusesOf = async (clientId: string, secret: string) => {
    const statuses: number[] = [];
    const recording: typeof fetch = async (...request) => {
      const response = await fetch(...request);
      statuses.push(response.status);
      return response;
    };
    const client = new DepositoClient({ endpoints, clientId, secret, fetch: recording });
    assert.equal((await client.put(`${visitFolder("in/")}a`, "text", { resumable: true })).outcome, "created");
    return statuses;
  };
  const wanted = { kind: "upload", folder: "in/", expiresInSeconds: 86_400, limitBytes: 1e9 } as const;
  const guest = await service.folderLinks.create(cluster.grant, wanted);
  assert.deepEqual(await statusesOf(linkIdOf(hashSecret(guest.link.keyId)), guest.secret), [201, 204]);
  const secret = "a long password";
  await service.users.add(cluster.grant, {
    name: "courier",
    password: secret,
    rights: [{ prefix: "in/", actions: ["add"] }],
  });
  assert.deepEqual(await statusesOf("courier", secret), [201, 204]);
  const writer = await service.addKey(cluster.grant, {
    label: undefined,
    can: "write",
    folder: "in/",
    endsAt: undefined,
  });
  assert.deepEqual(await statusesOf(writer.key.keyId, writer.secret), [201, 204, 200]);
});
