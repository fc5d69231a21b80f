import assert from "node:assert/strict";
import fs, { writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { loadOrCreateSecrets, newSecrets, planCluster } from "../../../cli/local/cluster-file.ts";
import { temporaryFolder } from "../../support/serve.ts";

test("Local clusters: an invalid configuration file is refused with the cause before any node starts", (t) => {
  const data = temporaryFolder(t);
  const plan = () => planCluster("", { nodes: undefined, data, basePort: undefined });
  const own = plan();
  assert.deepEqual(plan(), own, "the file from an earlier start is reused");
  const refusals = [
    [
      { cluster: "c", Nodes: own.file.nodes },
      /cluster\.json: nodes: missing; Nodes: unknown key; did you mean nodes\?$/,
    ],
    [{ cluster: "c", nodes: [{ ...own.file.nodes[0], peer: undefined }] }, /nodes\[0\]\.peer: missing$/],
    [[], /must be an object/],
    [{ ...own.file, tls: { certificate: "a.pem", key: "a.key" } }, /run its nodes with deposito serve$/],
  ] as const;
  for (const [file, cause] of refusals) {
    writeFileSync(join(data, "cluster.json"), JSON.stringify(file));
    assert.throws(plan, { code: "config-invalid", message: cause });
  }
});

test("Local clusters: a first start on a full disk leaves nothing that breaks the next start", (t) => {
  const file = join(temporaryFolder(t), "data", "secrets.env");
  const { writeFileSync: write } = fs;
  const full = t.mock.method(fs, "writeFileSync", (path: string, _text: string, options: fs.WriteFileOptions) => {
    write(path, "", options);
    throw new Error("ENOSPC: no space left on device, write");
  });
  syncBuiltinESMExports();
  assert.throws(() => loadOrCreateSecrets(file), /ENOSPC/);
  full.mock.restore();
  syncBuiltinESMExports();
  assert.deepEqual(loadOrCreateSecrets(file), loadOrCreateSecrets(file));
});

test("Local clusters: the CORS origins that were given last stay in effect", (t) => {
  const data = temporaryFolder(t);
  const plan = (...corsOrigins: string[]) =>
    planCluster("", {
      nodes: 1,
      data,
      basePort: undefined,
      corsOrigins: corsOrigins.length === 0 ? undefined : corsOrigins,
    });
  assert.equal(plan().file.corsOrigins, undefined);
  assert.deepEqual(plan("http://localhost:5173", "http://a").file.corsOrigins, ["http://localhost:5173", "http://a"]);
  assert.deepEqual(plan(), plan("http://localhost:5173", "http://a"));
  assert.deepEqual(plan("*").file.corsOrigins, ["*"]);
});

test("Cluster file: no generated secret begins with a dash, which programs would read as an option", () => {
  const secrets = Array.from({ length: 2000 }, () => Object.values(newSecrets()) as string[]).flat();
  assert.deepEqual(
    secrets.filter((secret) => secret.startsWith("-")),
    [],
  );
});
