import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startCliUser } from "../../cli/support/cli-user.ts";
import { someBytes } from "../../support/in-process-cluster.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("Archives: Java's ZipInputStream reads entries of every size", async (t) => {
  if (spawnSync("javac", ["--help"]).error !== undefined) return t.skip("NOT RUN: there is no javac here");
  const { client } = await startCliUser();
  const sizes = [0, 65_536, 65_537, 2 * 65_535, 2 * 65_535 + 1, 1_000_000];
  for (const [at, size] of sizes.entries()) await client.put(`${at}`, someBytes(size));
  const source = join(temporaryFolder(t), "Sizes.java");
  writeFileSync(
    source,
    `class Sizes { public static void main(String[] args) throws Exception {
      var zip = new java.util.zip.ZipInputStream(System.in);
      while (zip.getNextEntry() != null) System.out.println(zip.readAllBytes().length);
    } }`,
  );
  const input = await new Response(await client.archive({ prefix: "", format: "zip" })).bytes();
  assert.equal(String(execFileSync("java", [source], { input })), `${sizes.join("\n")}\n`);
});
