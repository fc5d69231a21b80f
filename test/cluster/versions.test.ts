import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

test("Command line: a file and a folder can be reverted while a rule keeps their versions", async (t) => {
  const folder = temporaryFolder(t);
  const cluster = await startCluster(t, { nodes: 3 });
  const environment = { XDG_CONFIG_HOME: join(folder, "config"), XDG_CACHE_HOME: join(folder, "cache"), LC_ALL: "C" };
  const done = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runDeposito(args, environment, { folder });
    assert.equal(code, 0, `${args.join(" ")}\n${stderr}`);
    return stdout;
  };
  const put = async (name: string, text: string) => {
    writeFileSync(join(folder, "given"), text);
    await done("put", "--name", name, "given");
  };
  await done("login", cluster.node("n1").api);
  assert.match(
    await done("rule", "set", "/", "--versions", "7d", "--after", "30d", "replicas=1"),
    /\/ +- +1 after 30 d +- +7 d/,
  );
  assert.match(
    await done("rule", "set", "docs", "--after", "10d", "delete", "--dry-run"),
    /none of the \d+ files would change now/,
  );

  await put("docs/a", "one");
  await put("docs/a", "two");
  const history = JSON.parse(`[${(await done("history", "docs/a", "--json")).trim().replaceAll("\n", ",")}]`) as {
    readonly version: number;
    readonly ended: string | null;
  }[];
  assert.deepEqual(
    history.map(({ ended }) => ended),
    [null, "replaced"],
  );
  assert.equal(await done("cat", "--former", String(history[1]?.version), "docs/a"), "one");
  await done("revert", "docs/a");
  assert.equal(await done("cat", "docs/a"), "one");

  const before = new Date().toISOString();
  await put("docs/a", "spoiled");
  await put("docs/b", "later");
  await done("rm", "docs/a");
  assert.match(await done("history", "docs/", "--deleted"), /removed .* docs\/a\n/);
  const reverted = await done("revert", "docs/", "--as-of", before);
  assert.match(reverted, /\n1 file was reverted\n {2}docs\/a\n1 later name was removed .*\n {2}docs\/b\n/);
  assert.equal(await done("cat", "docs/a"), "one");
  assert.equal(await done("ls", "--names", "docs/"), "docs/a\n");

  await done("rm", "--forever", "docs/a", "docs/b");
  assert.equal(await done("history", "docs/"), "");
});
