import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { contextFilter } from "../../scripts/dockerfile.ts";

const root = join(import.meta.dirname, "..", "..");

for (const [linter, pattern, ...args] of [
  ["dockerfile-utils", "Dockerfile", "lint"],
  ["shellcheck", "container/*"],
  ["shellcheck", ".ci/*"],
  ["shellcheck", "cluster-config/helm/deposito/files/*.sh", "--external-sources"],
  ["actionlint", ".github/workflows/*"],
] as const)
  test(`Image: ${linter} finds nothing in ${pattern}`, (t) => {
    const files = globSync(pattern, { cwd: root });
    assert.ok(files.length > 0);
    const { status, stdout, stderr, error } = spawnSync(linter, [...args, ...files], { cwd: root, encoding: "utf8" });
    if (error !== undefined) return t.skip(`NOT RUN: there is no ${linter}`);
    assert.deepEqual([status, stdout], [0, ""], stderr);
  });

test("Image: the build gets the source, but no secrets, data or build output of a working copy", () => {
  const isInContext = contextFilter(root);
  const source = [".npmrc", "package-lock.json", "node/main.ts", "container/mc", "cluster-config/three-nodes.json"];
  const others = [".git", "node_modules/zod", "data/n1", "dist", "console/page/index.html", "secrets.env"];
  assert.deepEqual([...source, ...others, "cluster-config/kubernetes/secrets.env"].filter(isInContext), source);
});
