/**
 * People delete their originals based on these commands. Every command must report a file whose only replica is gone as
 * lost, and a new deposit must restore it.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { clusterStatus } from "../../client/wire.ts";
import type { ApiClient } from "../support/api-client.ts";
import { Cluster } from "../support/cluster.ts";
import { runDeposito } from "../support/run-deposito.ts";

/** One size below and one above the threshold at which `put` checks for an identical file before uploading. */
const sizes = { "small.txt": 1000, "large.bin": 400_000 };
const names = Object.keys(sizes);

describe("A lost file", () => {
  let cluster: Cluster;
  let client: ApiClient;
  let folder: string;
  let environment: Record<string, string>;

  const run = (args: readonly string[], more: Record<string, string> = {}) =>
    runDeposito(args, { ...environment, ...more }, { folder });
  const operator = () => ({ DEPOSITO_ADMIN_TOKEN: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  const findings = async () => {
    const { code, stdout } = await run(["check", ...names, "--json"]);
    const lines = stdout.trim().split("\n");
    return [code, ...new Set(lines.map((line) => (JSON.parse(line) as { finding: string }).finding))];
  };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "deposito-lost-files-"));
    cluster = await Cluster.create();
    await cluster.start();
    await cluster.waitConnected();
    client = await cluster.registerClient();
    const { clientId, secret } = client.credentials;
    environment = {
      XDG_CONFIG_HOME: join(folder, "config"),
      LC_ALL: "C",
      DEPOSITO_ENDPOINTS: [cluster.node("n1").api, cluster.node("n2").api].join(","),
      DEPOSITO_CLIENT_ID: clientId,
      DEPOSITO_CLIENT_SECRET: secret,
      DEPOSITO_ADMIN_TOKEN: "",
    };
    for (const [name, sizeBytes] of Object.entries(sizes)) writeFileSync(join(folder, name), randomBytes(sizeBytes));
  });
  after(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  test("three replicas on three nodes block a drain, and --wait reports that instead of waiting", async () => {
    await client.deposit("n1", "everywhere", "bytes", { replicas: 3 });
    const drain = await run(["node", "drain", "n3", "--wait"], operator());
    assert.equal(drain.code, 8, drain.stderr);
    assert.match(drain.stdout, /n3 holds replicas that no other node can take:\n.*3\/3 +5 B /);
    assert.match(drain.stderr, /hint: too few nodes can take replicas: add a node/);
    assert.equal((await run(["node", "drain", "n3", "--cancel"], operator())).code, 0);
    assert.equal((await client.remove("n1", "everywhere")).status, 204);
  });

  test("while its only holder is down, check reports the file as unreachable, which is a temporary failure", async () => {
    for (const name of names) await onlyOn("n3", name);
    assert.deepEqual(await findings(), [0, "same"]);
    await cluster.node("n3").kill();
    const silent = await cluster.eventually("n3 is detected as down", async () => {
      const found = await findings();
      return found[0] === 0 ? undefined : found;
    });
    assert.deepEqual(silent, [6, "unreachable"]);
  });

  test("once its holder is removed, every command reports the file as lost, and none suggests waiting", async () => {
    const member = cluster.node("n3");
    await rm(member.dataDir, { recursive: true });
    cluster.untrack(member);
    const removal = await run(["node", "remove", "n3", "--accept-data-loss", "--force"], operator());
    assert.equal(removal.code, 0, removal.stderr);
    assert.deepEqual(await findings(), [8, "lost"]);
    const check = await run(["check", ...names]);
    assert.match(check.stdout, /^lost {2}/);
    assert.match(check.stderr, /2 identical but not safe\nhint: .*upload the file again/);
    const stat = await run(["stat", "large.bin"]);
    assert.match(stat.stdout, /state +lost: no node can read the data/);
    assert.doesNotMatch(stat.stdout, /being created/);
    assert.match((await run(["ls"])).stdout, / lost\* large\.bin\n/);
    const get = await run(["get", "large.bin", "--output", "back"]);
    assert.equal(get.code, 8, get.stderr);
    assert.match(get.stderr, /every replica is damaged or gone.*\nhint: upload the file again/);
  });

  test("status counts lost files, and lists them with names for their client and without names for operators", async () => {
    // While the removed node's files are being processed, some are briefly counted twice.
    const expected = { total: 2, short: 2, colocated: 0, atRisk: 0, unreadable: 2, lost: 2, isExact: true };
    await cluster.eventually("both are counted as lost", async () => {
      const { files } = clusterStatus.parse(JSON.parse((await run(["status", "--json"])).stdout));
      return isDeepStrictEqual(files, expected) ? true : undefined;
    });
    assert.match(await cluster.metricsOf("n1"), /deposito_cluster_files\{state="lost"\} 2\n/);
    const clientStatus = await run(["status", "--files"]);
    assert.equal(clientStatus.code, 8);
    assert.match(clientStatus.stdout, /^lost {2}0\/1 +\S+ \S+ {2}large\.bin\nlost {2}0\/1 +\S+ \S+ {2}small\.txt\n$/);
    const all = await run(["status", "--files"], { ...operator(), DEPOSITO_CLIENT_ID: "", DEPOSITO_CLIENT_SECRET: "" });
    assert.equal(all.stdout.split(client.credentials.clientId).length - 1, 2, all.stdout);
    assert.doesNotMatch(all.stdout, /large|small/);
  });

  test("depositing the same bytes uploads them, and makes the file safe again", async () => {
    const put = await run(["put", ...names, "--json"]);
    assert.equal(put.code, 0, put.stderr);
    const outcomes = put.stdout.trim().split("\n");
    assert.deepEqual(
      outcomes.map((line) => (JSON.parse(line) as { state: string }).state),
      ["safe", "safe"],
    );
    assert.deepEqual(await findings(), [0, "same"]);
    for (const name of names) {
      assert.equal((await run(["get", name, "--output", `back-${name}`])).code, 0);
      assert.deepEqual(readFileSync(join(folder, `back-${name}`)), readFileSync(join(folder, name)));
    }
  });

  /**
   * Deposits a file with its only replica on `node`. Placement prefers the coordinator unless it is fuller than the
   * other nodes.
   */
  async function onlyOn(node: string, name: string): Promise<void> {
    const bytes = readFileSync(join(folder, name));
    await cluster.eventually(`${name} is stored only on ${node}`, async () => {
      const { record } = await client.deposit(node, name, bytes, { replicas: 1 });
      if (record.placement.every((each) => each.node === node)) return true;
      await client.remove(node, name);
      return undefined;
    });
  }
});
