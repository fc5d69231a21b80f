import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { Profiles } from "../../../../cli/profile/profiles.ts";
import { adminToken } from "../../../api/support/running-api.ts";
import { runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { startCliUser } from "../../support/cli-user.ts";

test("Completion: completes commands, options, and arguments that come from the cluster", async (t) => {
  const { client, environment } = await startCliUser();
  for (const name of ["photos/1", "plan.txt"]) await client.put(name, name);
  const complete = async (...words: string[]) => {
    const args = ["complete-words", "--", ...words];
    const { stdout } = await runCommand(args, { ...environment, DEPOSITO_ADMIN_TOKEN: adminToken });
    return stdout.trim().split("\n");
  };
  assert.deepEqual(await complete("pro"), ["profile"]);
  assert.deepEqual(await complete("put", "--pre"), ["--prefix"]);
  assert.deepEqual(await complete("cat", "p"), ["photos/", "plan.txt"]);
  assert.deepEqual(await complete("sync", "./photos", "ph"), ["photos/"]);
  assert.deepEqual(await complete("sync", "./ph"), [""]);
  assert.deepEqual(await complete("node", "drain", ""), ["n1", "n2", "n3"]);
  assert.deepEqual(await complete("client", "set", ""), [environment["DEPOSITO_CLIENT_ID"]]);
  const file = join(temporaryFolder(t), "profiles.json");
  new Profiles({ DEPOSITO_PROFILES: file }).save("plant", { endpoints: ["http://a"] }, false);
  const args = ["complete-words", "--", "profile", "remove", "p"];
  assert.equal((await runCommand(args, { ...environment, DEPOSITO_PROFILES: file })).stdout, "plant\n");
});
