import assert from "node:assert/strict";
import { test } from "node:test";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { startCliUser } from "../../support/cli-user.ts";

useCheapKeyDerivation();

test("Giving a folder warns of what moved and deleted files left in it, and the suggested command deletes only that", async () => {
  const owner = await startCliUser();
  const { client } = owner;
  const run = (line: string) => owner.run(line.split(" "));
  await client.rules.set({ folder: "team/", keepVersionsDays: 30 });
  for (const text of ["draft", "final"])
    for (const name of ["kept/a", "moved/a", "reused/a"]) await client.put(`team/${name}`, text);
  await client.move("team/moved/a", "private/a");
  await client.remove("team/reused/a");
  await client.put("team/reused/a", "the next tenant's");

  const added = await run("user add ana --generate-password --read team/kept --read team/moved");
  assert.deepEqual(
    [added.code, added.stderr.match(/deposito purge.*/g)],
    [0, ["deposito purge --left-behind team/moved/"]],
  );
  assert.match((await run("user set ana --read team/reused")).stderr, /such as team\/reused\/a\./);
  const forAll = await run("key add backup --can read --folder /");
  assert.deepEqual([forAll.code, forAll.stderr.match(/deposito purge.*/g)], [0, null]);

  assert.equal((await run("purge --left-behind team/")).code, 2);
  assert.match((await run("purge --left-behind team/ --force")).stdout, /: 3$/m);
  const remaining = async () => (await Array.fromAsync(client.versions.list())).map(({ name }) => name);
  assert.deepEqual(await remaining(), ["team/kept/a"]);
  await run("purge team/ --force");
  assert.deepEqual([await remaining(), (await client.page({ prefix: "team/" })).records.length], [[], 2]);
});
