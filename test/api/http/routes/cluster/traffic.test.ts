import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../../client/index.ts";
import { startApi } from "../../../support/running-api.ts";

test("Traffic: every file of an archive counts as a deposit or a retrieval, unless it is refused", async () => {
  const { port, client: credentials, tally, http } = await startApi();
  const { clientId, secret, basic } = credentials;
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], clientId, secret });
  const counted = (kind: "deposits" | "retrievals") => tally.report()[kind].reduce((sum, count) => sum + count);

  const small = Array.from({ length: 20 }, (_, at) => ({ name: `in/${at}`, source: `file ${at}` }));
  await Array.fromAsync(client.putMany(small));
  assert.equal(counted("deposits"), 20);

  await client.put("in/large", new Uint8Array(100_000)); // an archive streams a file of this size on its own
  const archive = await http.get("/v1/archive?prefix=in/").set("Authorization", basic).responseType("blob");
  assert.equal(counted("retrievals"), 21);

  const send = (headers: Record<string, string> = {}) =>
    http
      .post("/v1/archive?prefix=copy/")
      .set({ Authorization: basic, "Content-Type": "application/x-tar", ...headers })
      .send(archive.body as Buffer)
      .responseType("blob");
  await send();
  assert.equal(counted("deposits"), 42);
  await send({ "If-None-Match": "*" });
  assert.equal(counted("deposits"), 42);
});
