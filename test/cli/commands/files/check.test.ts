import assert from "node:assert/strict";
import { readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { someBytes } from "../../../support/in-process-cluster.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { missingKeys, testKey, testKeys } from "../../../support/test-keys.ts";
import { jsonLines, startCliUser } from "../../support/cli-user.ts";

const { api, run } = await startCliUser({ cluster: { clusterKeys: (id) => (id === "n1" ? missingKeys : testKeys) } });
const bytes = someBytes(100);

for (const [kind, key, exitCode] of [
  ["s3", "the cluster's key", 6],
  ["customer", "a customer's key", 1],
] as const)
  test(`check: without ${key} only another size is different, and a sync keeps the original`, async (t) => {
    const folder = temporaryFolder(t);
    const [name, path] = [`${kind}/a`, join(folder, "a")];
    await api.cluster.deposit(1, name, bytes, { encryption: { kind, key: testKey } });
    const check = async (local: Uint8Array) => {
      writeFileSync(path, local);
      const { code, stdout } = await run(["check", path, "--name", name, "--json"]);
      return [code, jsonLines(stdout)[0]?.["finding"]];
    };
    assert.deepEqual(await check(bytes.subarray(1)), [7, "different"]);
    assert.deepEqual(await check(bytes), [exitCode, "not-compared"]);
    assert.doesNotMatch((await run(["stat", name])).stdout, /sha256/);

    // With the size and, by chance, the time of the deposit, the file would count as a copy.
    utimesSync(path, 1, 1);
    const synced = await run(["sync", `${kind}/`, folder, "--delete", "--force", "--retry-timeout", "0"]);
    assert.notEqual(synced.code, 0);
    assert.match(synced.stderr, /lacks the key|customer's key/);
    assert.ok(readFileSync(path).equals(bytes));
  });
