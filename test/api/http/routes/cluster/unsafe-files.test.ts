import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { unsafeFilePage } from "../../../../../client/wire.ts";
import type { ClientId } from "../../../../../node/base/ids.ts";
import { hiddenName, parseFileName } from "../../../../../node/catalog/model/names.ts";
import { grantTo } from "../../../../support/grants.ts";
import { chunksOf, noPreconditions } from "../../../../support/in-process-cluster.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { adminToken, newClient, startApi } from "../../../support/running-api.ts";

describe("unsafe files", async () => {
  const { http, client, cluster, service } = await startApi();
  const other = await newClient(service);
  const operator = `Bearer ${adminToken}`;
  for (const [{ clientId }, name] of [
    [client, parseFileName("secret plans")],
    [client, parseFileName("taxes")],
    [other, parseFileName("love letter")],
    [other, hiddenName("s3/parts/upload/00001")],
    [other, hiddenName("s3/parts/upload/00002")],
  ] as const) {
    const { record } = await service.deposit({
      grant: grantTo({ clientId: clientId as ClientId }),
      name,
      body: chunksOf(Buffer.from(name)),
      declaredBytes: undefined,
      declaredSha256: undefined,
      metadata: {},
      preconditions: noPreconditions,
      expectsContinue: false,
      sendContinue: () => undefined,
    });
    // The first part keeps one replica. The second is lost, and so is not listed.
    await cluster.loseReplicas({ ...record, holders: record.holders.slice(name.endsWith("00001") ? 1 : 0) });
  }
  const listUnsafe = async (authorization: string, query = "") => {
    const reply = await http.get(`/v1/cluster/unsafe-files${query}`).set("Authorization", authorization);
    assert.equal(reply.status, 200, reply.text);
    return { ...unsafeFilePage.strict().parse(reply.body), text: reply.text };
  };

  test("a client sees its own files, with names and remedies", async () => {
    const { files, next } = await listUnsafe(client.basic);
    assert.deepEqual(
      files.map(({ client: owner, name, state, remedy }) => [owner, name, state, remedy]),
      ["secret plans", "taxes"].map((name) => [client.clientId, name, "lost", "deposit"]),
    );
    assert.equal(next, null);
  });

  test("an operator sees the files of all clients page by page, without names, even in the cursor", async () => {
    const owners: string[] = [];
    const unfinished: string[] = [];
    let query = "?limit=1";
    for (let next: string | null = ""; next !== null; query = `?limit=1&after=${next}`) {
      const page = await listUnsafe(operator, query);
      owners.push(...page.files.map((file) => file.client));
      unfinished.push(...page.files.filter((file) => file.unfinished).map((file) => file.client));
      next = page.next;
      const exposed = page.text + Buffer.from(next ?? "", "base64url").toString("latin1");
      assert.doesNotMatch(exposed, /secret|taxes|love/);
    }
    const { clientId } = other;
    assert.deepEqual(owners.toSorted(), [client.clientId, client.clientId, clientId, clientId].toSorted());
    assert.deepEqual(unfinished, [clientId], "part of an upload");
  });

  test("a forged cursor and an unknown state are refused", async () => {
    for (const query of ["after=abc", "after=", "state=safe", "state=gone", "limit=0"])
      assertProblem(
        await http.get(`/v1/cluster/unsafe-files?${query}`).set("Authorization", operator),
        "invalid-query",
      );
  });

  test("only operators can list the files that block a drain, with their remedies", async () => {
    const path = "/v1/cluster/nodes/n1/drain";
    assertProblem(await http.get(path).set("Authorization", client.basic), "forbidden");
    assertProblem(await http.get(`${path}?after=abc`).set("Authorization", operator), "invalid-query");
    // Each of these files needs all three nodes.
    for (const name of ["a", "b"]) await cluster.deposit(0, name, Buffer.from(name), { replicas: 3 });
    const { body } = await http.get(`${path}?limit=1`).set("Authorization", operator);
    const first = unsafeFilePage.strict().parse(body);
    assert.deepEqual([first.files[0]?.remedy, first.files[0]?.blob], ["add-node", first.next]);
  });
});
