import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import type { ClientId } from "../../../../node/base/ids.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

test("Command line: du shows the size of each folder and the quota usage", async () => {
  const { api, client, run } = await startCliUser();
  for (const name of ["a", "photos/1", "photos/2026/2"]) await client.put(name, "x".repeat(2048), { replicas: 3 });
  const whole = await run(["du"]);
  assert.deepEqual(
    whole.stdout.split("\n", 3).map((line) => line.trim().split(/ {2,}/)),
    [
      ["files", "size", "with replicas", "earlier versions", "unfinished uploads", "folder"],
      ["2", "4.0 KiB", "12.0 KiB", "0 B", "0 B", "photos/"],
      ["3", "6.0 KiB", "18.0 KiB", "0 B", "0 B", "."],
    ],
  );
  await api.service.editClient(api.client.clientId as ClientId, { quotaBytes: 1 << 20 });
  assert.match((await run(["du", "."])).stdout, /\n6\.0 KiB of the 1\.0 MiB quota used\n$/);
  const { stdout } = await run(["du", "photos", "--json"]);
  const lines = jsonLines(stdout);
  assert.deepEqual(
    lines.map(({ prefix, files, bytes }) => [prefix, files, bytes]),
    [
      ["photos/2026/", 1, 2048],
      ["photos/", 2, 4096],
    ],
  );
  assert.equal((await run(["du", "nothing"])).code, 3);
});

test("Command line: du and client ls count noncurrent S3 versions towards the quota, but not the undo history", async () => {
  const { api, client, run, environment } = await startCliUser();
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  await api.service.rules.set(await api.service.authenticate(api.client), "bucket/", { s3Versions: "enabled" });
  await api.service.editClient(api.client.clientId as ClientId, { quotaBytes: 10_240 });
  for (const name of ["bucket/a", "plain"]) for (const size of [4096, 1024]) await client.put(name, "x".repeat(size));
  assert.match((await run(["du"])).stdout, /\n6\.0 KiB of the 10\.0 KiB quota used, 4\.0 KiB by S3 versions\n$/);
  const listed = await runCommand(["client", "ls"], { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken });
  assert.match(listed.stdout, /6\.0 KiB +10\.0 KiB/);
  const { keyId, secret } = await client.addKey({ can: "write", folder: "other/" });
  const ofKey = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], clientId: keyId, secret });
  assert.equal((await ofKey.account()).versionBytes, undefined, "a key for a folder learns nothing of other folders");
});

test("Command line: du and bucket show add earlier versions, also of a folder without files", async () => {
  const { client, run } = await startCliUser();
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const name of ["dumps/a", "gone/a"]) for (const size of [4096, 1024]) await client.put(name, "x".repeat(size));
  await client.remove("gone/a");
  assert.match((await run(["du"])).stdout, /5\.0 KiB +0 B +gone\/\n.*9\.0 KiB +Earlier versions.*10\.0 KiB +In all/s);
  assert.match((await run(["du", "--all", "gone"])).stdout, /5\.0 KiB +Earlier versions/);
  assert.equal((await run(["du", "--all", "dumps/sub"])).code, 2);
  assert.match((await run(["bucket", "show", "dumps"])).stdout, /4\.0 KiB in earlier versions/);
});
