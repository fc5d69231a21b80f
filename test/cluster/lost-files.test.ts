/** What people delete their originals on: a file whose only replica is gone is lost for every command, and comes back by a deposit. */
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

/** Below and above the size from which `put` asks before it sends. */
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

  test("three replicas on three nodes hold up a drain, which says so instead of waiting", async () => {
    await client.deposit("n1", "everywhere", "bytes", { replicas: 3 });
    const drain = await run(["node", "drain", "n3", "--wait"], operator());
    assert.equal(drain.code, 8, drain.stderr);
    assert.match(drain.stdout, /n3 keeps replicas that no other node can take:\n.*3\/3 +5 B /);
    assert.match(drain.stderr, /hint: too few nodes can take replicas: add one/);
    assert.equal((await run(["node", "drain", "n3", "--cancel"], operator())).code, 0);
    assert.equal((await client.remove("n1", "everywhere")).status, 204);
  });

  test("with its node silent it is out of reach, and the same check may succeed later", async () => {
    for (const name of names) await onlyOn("n3", name);
    assert.deepEqual(await findings(), [0, "same"]);
    await cluster.node("n3").kill();
    const silent = await cluster.eventually("n3 is not heard of", async () => {
      const found = await findings();
      return found[0] === 0 ? undefined : found;
    });
    assert.deepEqual(silent, [6, "unreachable"]);
  });

  test("once its node is given up, every command calls it lost, and none says that waiting helps", async () => {
    const member = cluster.node("n3");
    await rm(member.dataDir, { recursive: true });
    cluster.untrack(member);
    const removal = await run(["node", "remove", "n3", "--accept-data-loss"], operator());
    assert.equal(removal.code, 0, removal.stderr);
    assert.deepEqual(await findings(), [8, "lost"]);
    const check = await run(["check", ...names]);
    assert.match(check.stdout, /^lost {2}/);
    assert.match(check.stderr, /2 the same but not safe\nhint: .*deposit them again/);
    const stat = await run(["stat", "large.bin"]);
    assert.match(stat.stdout, /state +lost: no node has the bytes any more/);
    assert.doesNotMatch(stat.stdout, /being made/);
    assert.match((await run(["ls"])).stdout, / lost {2}large\.bin\n/);
    const get = await run(["get", "large.bin", "--output", "back"]);
    assert.equal(get.code, 8, get.stderr);
    assert.match(get.stderr, /every replica is damaged or gone.*\nhint: deposit it again/);
  });

  test("it is counted, and listed by name for its client and without it for operators", async () => {
    // While the files of the node that is gone are settled, some count twice for a moment.
    const expected = { total: 2, short: 2, atRisk: 0, unreadable: 2, lost: 2, isExact: true };
    await cluster.eventually("both are counted as lost", async () => {
      const { files } = clusterStatus.parse(JSON.parse((await run(["status", "--json"])).stdout));
      return isDeepStrictEqual(files, expected) ? true : undefined;
    });
    assert.match(await cluster.metricsOf("n1"), /deposito_cluster_files\{state="lost"\} 2\n/);
    const own = await run(["status", "--files"]);
    assert.equal(own.code, 8);
    assert.match(own.stdout, /^lost {2}0\/1 +\S+ \S+ {2}large\.bin\nlost {2}0\/1 +\S+ \S+ {2}small\.txt\n$/);
    const all = await run(["status", "--files"], { ...operator(), DEPOSITO_CLIENT_ID: "", DEPOSITO_CLIENT_SECRET: "" });
    assert.equal(all.stdout.split(client.credentials.clientId).length - 1, 2, all.stdout);
    assert.doesNotMatch(all.stdout, /large|small/);
  });

  test("a deposit of the same bytes sends them, and it is safe again", async () => {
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

  /** A deposit prefers its door unless that is fuller than the rest. */
  async function onlyOn(node: string, name: string): Promise<void> {
    const bytes = readFileSync(join(folder, name));
    await cluster.eventually(`${name} is on ${node} alone`, async () => {
      const { record } = await client.deposit(node, name, bytes, { replicas: 1 });
      if (record.placement.every((each) => each.node === node)) return true;
      await client.remove(node, name);
      return undefined;
    });
  }
});
