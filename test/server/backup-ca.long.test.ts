import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import { backupOf, catalogWith } from "../backup/support.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { runDeposito } from "../support/run-deposito.ts";
import { temporaryFolder } from "../support/serve.ts";

test("backup: connects to a node whose certificate differs from the local one, given its CA", {
  skip: lacksOpenssl,
}, async (t) => {
  const folder = temporaryFolder(t);
  const [ours, theirs] = [new TestAuthority(folder), new TestAuthority(temporaryFolder(t))];
  const { certificate, key } = theirs.issue();
  const bytes = await backupOf(catalogWith(10).catalog);
  const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, (_, response) =>
    response.end(bytes),
  );
  const node = {
    id: "n2",
    dataDir: "n2",
    api: { host: "127.0.0.1", port: await listenOnFreePort(server) },
    peer: { host: "127.0.0.1", port: 1 },
  };
  const backUp = (tls: object | undefined, more: readonly string[], environment = {}) => {
    const config = { cluster: "c", secret: "s".repeat(16), adminToken: "t".repeat(16), tls, nodes: [node] };
    writeFileSync(join(folder, "cluster.json"), JSON.stringify(config));
    return runDeposito(
      ["backup", "--config", "cluster.json", "--node", "n2", "--out", "a.backup", ...more],
      environment,
      { folder },
    );
  };
  const tls = ours.issue();
  assert.match((await backUp(tls, [])).stderr, /use --ca to name a file/);
  assert.match((await backUp(tls, ["--ca", theirs.caFile])).stdout, /read back and verified/);
  assert.match((await backUp(tls, [], { DEPOSITO_CA: theirs.caFile })).stdout, /read back and verified/);
  assert.match((await backUp({ certificate, key }, [], { DEPOSITO_CA: ours.caFile })).stdout, /read back and verified/);
  writeFileSync(certificate, `\ufeff${readFileSync(certificate, "utf8")}`);
  assert.match((await backUp({ certificate, key }, [])).stdout, /read back and verified/);
  assert.match((await backUp(undefined, ["--ca", theirs.caFile])).stderr, /--ca requires TLS/);
});
