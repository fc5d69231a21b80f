import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { describe, test } from "node:test";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { adminToken, startApi } from "../../../support/running-api.ts";

describe("GET /v1/cluster/backup", async () => {
  const api = await startApi();
  const operator = `Bearer ${adminToken}`;

  test("streams the backup to an operator", async () => {
    api.backup = async function* () {
      for (const piece of ["one", "two", "three"]) yield Buffer.from(piece);
    };
    const reply = await api.http.get("/v1/cluster/backup").set("Authorization", operator).buffer(true);
    assert.equal(reply.status, 200);
    assert.equal(reply.headers["content-type"], "application/octet-stream");
    assert.match(reply.headers["content-disposition"] ?? "", /attachment/);
    assert.equal(Buffer.from(reply.body as Buffer).toString(), "onetwothree");
    const head = await api.http.head("/v1/cluster/backup").set("Authorization", operator);
    assert.deepEqual([head.status, head.text], [200, undefined]);
  });

  test("returns a problem document if it fails before the first byte", async () => {
    const reasons = [
      new DepositoError("no-quorum", "no majority answered"),
      new DepositoError("too-many-requests", "a backup of this node is already running"),
    ] as const;
    for (const reason of reasons) {
      api.backup = () => ({ [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(reason) }) });
      assertProblem(
        await api.http.get("/v1/cluster/backup").set("Authorization", operator),
        reason.code as "no-quorum",
      );
    }
    assertProblem(await api.http.get("/v1/cluster/backup?x=1").set("Authorization", operator), "invalid-query");
  });

  test("aborts the connection if it fails midway, so that a partial backup does not look complete", async () => {
    api.backup = async function* () {
      yield Buffer.alloc(100);
      throw new DepositoError("catalog-damaged", "a wrong checksum");
    };
    await assert.rejects(async () => {
      await api.http.get("/v1/cluster/backup").set("Authorization", operator).buffer(true);
    });
  });

  test("stops reading the backup when the operator disconnects", async () => {
    const stopped = Promise.withResolvers<void>();
    let pieces = 0;
    api.backup = async function* () {
      try {
        for (;;) {
          pieces += 1;
          yield Buffer.alloc(1 << 20);
        }
      } finally {
        stopped.resolve();
      }
    };
    const headers = { Authorization: operator };
    const sent = request({ port: api.port, path: "/v1/cluster/backup", headers }).end();
    sent.on("error", () => undefined);
    const [reply] = await once(sent, "response");
    reply.on("error", () => undefined);
    await once(reply, "readable");
    sent.destroy();
    await stopped.promise;
    assert.ok(pieces < 100, `${pieces} MiB were read although the operator disconnected`);
    assert.deepEqual(api.fatal, []);
  });
});
