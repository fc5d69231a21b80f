import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { spaceParts } from "../../../../../client/display/space.ts";
import { DepositoClient } from "../../../../../client/index.ts";
import { temporaryFolder } from "../../../../support/serve.ts";
import { ServerProcess } from "../../../../support/server-process.ts";
import { until } from "../../../../support/until.ts";

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}

test("Space: a large bucket is freed in steps, and the figures add up to the data directory", async (t) => {
  const server = await ServerProcess.create(t);
  const folder = temporaryFolder(t);
  const [clientId, secret] = ["admin", "root password"];
  await server.start([folder], { variables: { DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: secret } });
  const client = new DepositoClient({ endpoints: [server.apiUrl], clientId, secret });
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const byte of "abc") await client.put("dumps/db", byte.repeat(8 << 20));
  for (const source of ["1", "22"])
    await Array.fromAsync(client.putMany(Array.from({ length: 4200 }, (_, at) => ({ name: `many/${at}`, source }))));

  const plan = await client.space.plan({ kind: "versions", prefix: "many/" });
  await client.put("many/999", "late");
  const counts: number[] = [];
  const freed = await client.space.free(plan, { onProgress: ({ count }) => counts.push(count) });
  assert.deepEqual(
    [plan.count, counts, freed],
    [4200, [4096, 4200], { count: 4200, bytes: 4200, locked: 0, newer: 1 }],
  );

  let figures = "";
  await until(
    "the figures match the directory",
    async () => {
      const parts = spaceParts(await client.space.read());
      const [shown, stored] = [parts.at(-1)?.[1] ?? 0, bytesIn(folder)];
      figures = `${stored} bytes are stored, and shown are ${parts.join(" ")}`;
      return Math.abs(shown - stored) < stored / 100;
    },
    { pollMs: 1000, details: () => figures },
  );
  t.diagnostic(figures);
});
