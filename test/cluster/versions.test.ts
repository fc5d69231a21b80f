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
  const runOk = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runDeposito(args, environment, { folder });
    assert.equal(code, 0, `${args.join(" ")}\n${stderr}`);
    return stdout;
  };
  const put = async (name: string, text: string) => {
    writeFileSync(join(folder, "given"), text);
    await runOk("put", "--name", name, "given");
  };
  await runOk("login", cluster.node("n1").api);
  assert.match(
    await runOk("rule", "set", "/", "--versions", "7d", "--after", "30d", "replicas=1"),
    /\/ +- +1 after 30 d +- +7 d/,
  );
  assert.match(
    await runOk("rule", "set", "docs", "--after", "10d", "delete", "--dry-run"),
    /none of the \d+ files would change now/,
  );

  await put("docs/a", "one");
  await put("docs/a", "two");
  const history = JSON.parse(`[${(await runOk("history", "docs/a", "--json")).trim().replaceAll("\n", ",")}]`) as {
    readonly version: number;
    readonly ended: string | null;
  }[];
  assert.deepEqual(
    history.map(({ ended }) => ended),
    [null, "replaced"],
  );
  assert.equal(await runOk("cat", "--file-version", String(history[1]?.version), "docs/a"), "one");
  await runOk("revert", "docs/a");
  assert.equal(await runOk("cat", "docs/a"), "one");

  const before = new Date().toISOString();
  await put("docs/a", "spoiled");
  await put("docs/b", "later");
  await runOk("rm", "docs/a");
  assert.match(await runOk("history", "docs/", "--deleted"), /removed .* docs\/a\n/);
  const reverted = await runOk("revert", "docs/", "--as-of", before, "--force");
  assert.match(reverted, /\n1 file was reverted\n {2}docs\/a\n1 later name was removed .*\n {2}docs\/b\n/);
  assert.equal(await runOk("cat", "docs/a"), "one");
  assert.equal(await runOk("ls", "--names", "docs/"), "docs/a\n");

  await runOk("rm", "--forever", "docs/a", "docs/b");
  assert.equal(await runOk("history", "docs/"), "");
});
