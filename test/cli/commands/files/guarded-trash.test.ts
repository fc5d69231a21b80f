import assert from "node:assert/strict";
import { test } from "node:test";
import { openWithUser } from "../../../api/s3/support/users.ts";
import { runCommand } from "../../../support/run-deposito.ts";

const { owner, user, allow, as, api } = await openWithUser();
const environment = {
  DEPOSITO_ENDPOINTS: `http://127.0.0.1:${api.port}`,
  DEPOSITO_CLIENT_ID: as.clientId,
  DEPOSITO_CLIENT_SECRET: as.secret,
};
await allow({ "": ["list", "get", "put", "delete", "configure", "bucket"] });

for (const [bucket, Action, removal] of [
  ["bytes", "s3:GetObject", "DELETE /v1/files"],
  ["names", "s3:*", "DELETE /v1/files"],
  ["moves", "s3:ListBucket", "PATCH /v1/records"],
] as const)
  test(`A bucket whose policy guards its trash can be deleted after the advised command: ${bucket}`, async () => {
    await owner(`PUT /${bucket}`);
    await owner("PATCH /v1/rules", { body: { folder: `${bucket}/`, keepVersionsDays: 7 } });
    await owner(`PUT /${bucket}/a`, { body: "a" });
    await owner(`${removal}/${bucket}/a`, bucket === "moves" ? { body: { name: "elsewhere/a" } } : {});
    const Condition = { NotIpAddress: { "aws:SourceIp": "127.0.0.0/8" } };
    const Statement = [{ Effect: "Deny", Principal: "*", Action, Resource: `arn:aws:s3:::${bucket}/*`, Condition }];
    await owner(`PUT /${bucket}?policy`, { body: { Version: "2012-10-17", Statement } });
    const { text } = await user(`DELETE /${bucket}`);
    const advice = /: deposito ([^<]+)/.exec(text)?.[1] ?? assert.fail(text);
    for (const command of advice.split(" &amp;&amp; deposito ")) {
      const { code, stderr } = await runCommand([...command.split(" "), "--force"], environment);
      assert.equal(code, 0, stderr);
    }
    await owner(`DELETE /${bucket}`);
  });
