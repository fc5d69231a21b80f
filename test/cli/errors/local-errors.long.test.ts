import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { loadOrCreateSecrets } from "../../../cli/local/cluster-file.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";

const secrets = { secret: "a secret of sixteen", adminToken: "a token of sixteen" };
const nodes = [{ id: "n1", dataDir: "n1", api: { host: "127.0.0.1", port: 1 }, peer: { host: "127.0.0.1", port: 2 } }];

test("Command line: nodes and the command that starts them parse the secrets file the same way", async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, "cluster.json"), JSON.stringify({ cluster: "c", nodes }));
  const file = join(folder, "secrets.env");
  const text = `DEPOSITO_SECRET="${secrets.secret}" # ours\r\nDEPOSITO_ADMIN_TOKEN = '${secrets.adminToken}'\r\n`;
  writeFileSync(file, `\ufeff${text}`);
  assert.deepEqual(loadOrCreateSecrets(file), {
    DEPOSITO_SECRET: secrets.secret,
    DEPOSITO_ADMIN_TOKEN: secrets.adminToken,
  });
  const args = ["backup", "--config", "cluster.json", "--node", "n1", "--secrets", "secrets.env", "--out", "x"];
  assert.match((await runDeposito(args, {}, { folder })).stderr, /^deposito: node n1 at .* is not running/);
});

test("Command line: a local error is reported in one line, without a stack trace", async (t) => {
  const folder = temporaryFolder(t);
  const config = join(folder, "cluster.json");
  writeFileSync(config, JSON.stringify({ cluster: "c", ...secrets, nodes }));
  const backup = (out: string) =>
    runDeposito(["backup", "--config", config, "--node", "n1", "--out", out], {}, { folder });
  const { code, stderr } = await backup("new/x");
  assert.deepEqual([code, stderr.split("\n").length], [1, 2], stderr);
  assert.match(stderr, /^deposito: node n1 at 127\.0\.0\.1:1 is not running/);
  const { stderr: refused } = await backup("cluster.json/x");
  assert.match(refused, /^deposito: E[A-Z]+: .*cluster\.json[^\n]*\n$/);
});

test("Command line: an outdated Node is reported if the package brought no Node of its own", async () => {
  const older =
    "data:text/javascript,for(const[key,value]of[['version','v25.9.0'],['arch','none']])Object.defineProperty(process,key,{value})";
  const { code, stderr } = await runDeposito(["--version"], { NODE_OPTIONS: `--import=${older}` });
  assert.deepEqual([code, stderr], [1, "deposito: Node 26 or newer is required, but this is v25.9.0\n"]);
});
