import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { startApi } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: if no node has S3 enabled, share fails with a hint for the operator", async () => {
  const { client, run } = await startCliUser();
  await client.put("a.txt", "a");
  const { code, stdout, stderr } = await run(["share", "a.txt"]);
  assert.deepEqual([code, stdout], [1, ""]);
  assert.match(
    stderr,
    /^error: the node does not serve S3: .*\nhint: .* s3 for each node in the configuration file\n$/,
  );
});

test("Command line: share takes either a name or --end-all", async () => {
  const { run } = await startCliUser();
  for (const words of [[], ["a.txt", "--end-all"]]) assert.equal((await run(["share", ...words])).code, 2);
  const { code, stdout } = await run(["share", "--end-all"]);
  assert.equal(code, 0);
  assert.match(stdout, /^ended your share links/);
});

test("Command line: a link uses the configured S3 URL, such as that of a proxy", async () => {
  const { port, client: owner } = await startApi({ s3: { url: "https://s3.example.org" } });
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], ...owner });
  await client.put("a.txt", "a");
  assert.match(await client.share("a.txt", { seconds: 60 }), /^https:\/\/s3\.example\.org\/all-files\/a\.txt\?/);
});

test("Command line: share --help gives the default with its unit", async () => {
  assert.match((await runCommand(["share", "--help"], {})).stdout, /\(default:\s+1d\)/);
});
