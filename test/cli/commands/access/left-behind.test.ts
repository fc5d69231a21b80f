import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { startCliUser } from "../../support/cli-user.ts";

useCheapKeyDerivation();

test("purge --left-behind deletes only the earlier versions of files that were moved or deleted", async () => {
  const owner = await startCliUser();
  const { client } = owner;
  const run = (line: string) => owner.run(line.split(" "));
  await client.rules.set({ folder: "team/", keepVersionsDays: 30 });
  for (const text of ["draft", "final"])
    for (const name of ["kept/a", "moved/a", "reused/a"]) await client.put(`team/${name}`, text);
  await client.move("team/moved/a", "private/a");
  await client.remove("team/reused/a");
  await client.put("team/reused/a", "the next tenant's");

  assert.equal((await run("purge --left-behind team/")).code, 2);
  assert.match((await run("purge --left-behind team/ --force")).stdout, /: 3$/m);
  const remaining = async () => (await Array.fromAsync(client.versions.list())).map(({ name }) => name);
  assert.deepEqual(await remaining(), ["team/kept/a"]);
  await run("purge team/ --force");
  assert.deepEqual([await remaining(), (await client.page({ prefix: "team/" })).records.length], [[], 2]);
});
