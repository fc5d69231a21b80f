import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { startCliUser } from "../../support/cli-user.ts";

test("Command line: a policy is made from folders, attached, tried out, detached and removed", async () => {
  const { client, run } = await startCliUser();
  const policy = (line: string) => run(["policy", ...line.split(" ")]);
  await client.addUser({ name: "ann", password: "a long password" });
  await client.addGroup({ name: "kids", members: ["ann"] });
  assert.match((await policy("set family --full / --deny taxes")).stdout, /^saved/);
  await policy("attach family --group kids");
  assert.match((await policy("set family --read photos --dry-run")).stdout, /Affects: ann, group kids\nNothing/);
  assert.match((await policy("ls")).stdout, /family .*kids +full \/, denied: full taxes\//);
  assert.match((await run(["user", "ls"])).stdout, /denied: full taxes\//);
  assert.match((await policy("remove family --dry-run")).stderr, /in use/);
  assert.match((await policy("detach family --user ann")).stderr, /not attached/);
  await policy("attach family --user ann");
  assert.match((await policy("detach family --user ann")).stderr, /still has the policy through the group kids/);
  await policy("detach family --group kids");
  assert.equal((await policy("remove family")).code, 0);
  assert.match((await policy("show family")).stderr, /no policy family/);
});

test("Command line: a bucket's policy is set from a file, which must be UTF-8", async (context) => {
  const { client, run } = await startCliUser();
  const folder = await mkdtemp(join(tmpdir(), "deposito-policy-"));
  context.after(() => rm(folder, { recursive: true }));
  const file = join(folder, "policy.json");
  const policy = (...args: readonly string[]) => run(["policy", ...args, "--bucket"]);
  const reads = { Principal: "*", Action: "s3:GetObject" };
  const Statement = [
    { ...reads, Effect: "Allow", Resource: "arn:aws:s3:::site/*" },
    { ...reads, Effect: "Deny", Resource: "arn:aws:s3:::site/salários/*" },
  ];
  await client.createBucket("site");
  await writeFile(file, JSON.stringify({ Statement }), "latin1");
  assert.match((await policy("set", "site", "--file", file)).stderr, /not UTF-8/);
  await writeFile(file, JSON.stringify({ Statement }));
  assert.match((await policy("set", "site", "--file", file, "--dry-run")).stdout, /opens files to everyone/);
  assert.equal((await policy("ls")).stdout, "");
  await policy("set", "site", "--file", file);
  assert.deepEqual(JSON.parse((await policy("show", "site")).stdout), { Statement });
  await policy("remove", "site");
  assert.match((await policy("show", "site")).stderr, /has no policy/);
});
