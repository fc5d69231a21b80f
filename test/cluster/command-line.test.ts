import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Cluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { waitForJoinHint } from "../support/membership.ts";
import { type CommandOptions, type CommandResult, runDeposito } from "../support/run-deposito.ts";
import { Terminal } from "../support/terminal.ts";

type Json = Readonly<Record<string, unknown>>;

/** Parses the output of a command run with `--json`. */
function objects(text: string): Json[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Json);
}

describe("Command line", () => {
  let cluster: Cluster;
  let folder: string;
  let environment: Record<string, string>;

  /** Runs a command with `folder` as its working directory. */
  const run = (args: readonly string[], where: CommandOptions = {}) =>
    runDeposito(args, environment, { folder, ...where });

  /** Runs a command and asserts that it succeeds. */
  const runOk = async (args: readonly string[], where: CommandOptions = {}): Promise<CommandResult> => {
    const ran = await run(args, where);
    assert.equal(ran.code, 0, `${args.join(" ")}\n${ran.stderr}`);
    return ran;
  };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "deposito-command-line-"));
    environment = {
      XDG_CONFIG_HOME: join(folder, "config"),
      XDG_CACHE_HOME: join(folder, "cache"),
      LC_ALL: "C",
      DEPOSITO_ADMIN_TOKEN: "",
    };
    cluster = await Cluster.create();
    await cluster.start();
    await cluster.waitConnected();
    const { stdout } = await runOk(["login", cluster.node("n1").api, "--label", "tests", "--json"]);
    const [profile] = objects(stdout);
    assert.deepEqual(
      new Set(profile?.["endpoints"] as string[]),
      new Set(cluster.members.map(({ api }) => api)),
      "login discovers the other nodes",
    );
  });
  after(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true, force: true });
  });

  test("login saves the secret in an owner-only file; profile show hides it by default, and profile rotate replaces it", async () => {
    const file = join(folder, "config", "deposito", "profiles.json");
    assert.equal(statSync(file).mode & 0o777, 0o600);
    const { profiles } = JSON.parse(readFileSync(file, "utf8")) as { profiles: { default: { secret: string } } };
    const { secret } = profiles.default;
    assert.ok(!(await runOk(["profile", "show"])).stdout.includes(secret));
    assert.ok((await runOk(["profile", "show", "--secrets"])).stdout.includes(secret));
    await runOk(["profile", "rotate"]);
    await runOk(["ls"]);
    const old = await runDeposito(["ls"], { ...environment, DEPOSITO_CLIENT_SECRET: secret }, { folder });
    assert.equal(old.code, 4, "the old secret is rejected");
  });

  test("a folder is deposited, checked and retrieved byte for byte; unchanged files are not transferred again", async () => {
    mkdirSync(join(folder, "photos", "2026"), { recursive: true });
    const large = Buffer.alloc(3_000_000, "large ");
    writeFileSync(join(folder, "photos", "cat.jpg"), large);
    writeFileSync(join(folder, "photos", "2026", "açaí #1.jpg"), "small");
    const put = objects((await runOk(["put", "photos", "--replicas", "3", "--json"])).stdout);
    assert.deepEqual(
      new Set(put.map(({ name, outcome, replicas, contentType }) => [name, outcome, replicas, contentType].join(" "))),
      new Set(["photos/2026/açaí #1.jpg created 3 image/jpeg", "photos/cat.jpg created 3 image/jpeg"]),
    );
    assert.match(
      (await runOk(["put", "photos/*.jpg", "--prefix", "photos/"])).stdout,
      /^unchanged {2}photos\/cat\.jpg {2}2\.9 MiB/,
    );
    assert.match((await runOk(["check", "photos"])).stderr, /2 identical, 0 different, 0 not deposited/);

    assert.deepEqual((await runOk(["ls", "--names"])).stdout, "photos/\n");
    assert.deepEqual(
      (await runOk(["ls", "--names", "--recursive"])).stdout,
      "photos/2026/açaí #1.jpg\nphotos/cat.jpg\n",
    );
    await runOk(["get", "photos/", "--output", "back"]);
    assert.deepEqual(readFileSync(join(folder, "back", "photos", "cat.jpg")), large);
    assert.equal(readFileSync(join(folder, "back", "photos", "2026", "açaí #1.jpg"), "utf8"), "small");
    assert.deepEqual(
      readdirSync(join(folder, "back", "photos")).sort(),
      ["2026", "cat.jpg"],
      "no other files are left behind",
    );
    const again = objects((await runOk(["get", "photos/", "--output", "back", "--json"])).stdout);
    assert.deepEqual(new Set(again.map(({ outcome }) => outcome)), new Set(["unchanged"]));

    writeFileSync(join(folder, "photos", "cat.jpg"), "another cat");
    const check = await run(["check", "photos", "--json"]);
    assert.equal(check.code, 7);
    assert.deepEqual(
      new Set(objects(check.stdout).map(({ name, finding }) => `${String(name)} ${String(finding)}`)),
      new Set(["photos/2026/açaí #1.jpg same", "photos/cat.jpg different"]),
    );
  });

  test("put deposits standard input under the given name, and cat writes it to standard output", async () => {
    await runOk(["put", "-", "--name", "notes/today.txt"], { input: "first line\nsecond line\n" });
    assert.equal((await runOk(["cat", "notes/today.txt"])).stdout, "first line\nsecond line\n");
    assert.equal((await runOk(["cat", "notes/today.txt", "--range", "6-9"])).stdout, "line");
  });

  test("replicas: --dry-run prints what would be copied, and --wait returns when all replicas are present", async () => {
    await runOk(["put", "-", "--name", "count.txt", "--replicas", "1"], { input: "counted" });
    assert.match((await runOk(["replicas", "count.txt", "3", "--dry-run"])).stdout, /^would copy 14 B to n\d, n\d\n$/);
    const waited = await runOk(["replicas", "count.txt", "3", "--wait", "--json"]);
    assert.equal(waited.stdout.split('"state":"present"').length - 1, 3, waited.stdout);
    assert.match((await runOk(["stat", "count.txt"])).stdout, /n1 +present[^]*n2 +present|n2 +present[^]*n1 +present/);
  });

  test("each kind of failure has its own exit code, and prints what failed and what to do", async () => {
    const [closed = 0] = await freePorts(1);
    await runOk(["put", "-", "--name", "there.txt"], { input: "there" });
    const cases: readonly (readonly [number, readonly string[], RegExp])[] = [
      [
        1,
        ["replicas", "there.txt", "9"],
        /^error: 9 replicas were requested.*\nhint: .*\nrequest-id: [0-9a-f-]{36}\n$/,
      ],
      [2, [], /^Usage: deposito [^]*deposito help all[^]*open an interactive menu/],
      [1, ["get", ".."], /^error: \.\.: the name has a '\.' or '\.\.' segment\nhint: /],
      [2, ["ls", "--endpoint", ""], /^error: the value of --endpoint is empty/],
      [2, ["puts"], /^error: unknown command 'puts'\n.*Did you mean put\?/],
      [
        2,
        ["ls", "--profile", "nobody"],
        /^error: the profile nobody does not exist\nhint: available profiles: default\n$/,
      ],
      [3, ["cat", "missing.txt"], /^error: missing\.txt: .*\nhint: deposito ls .*\nrequest-id: /],
      [3, ["share", "missing.txt"], /^error: missing\.txt: .*\nhint: deposito ls .*\nrequest-id: /],
      [3, ["put", "missing-here.txt"], /^error: missing-here\.txt does not exist on this machine\n$/],
      [4, ["node", "drain", "n3"], /^error: this command requires the cluster's admin token/],
      [5, ["put", "-", "--name", "there.txt", "--new"], /^error: .*\nhint: deposito stat /],
      [6, ["ls", "--retry-timeout", "0", "--endpoint", `127.0.0.1:${closed}`], /error: no node responded: .*\nhint: /],
    ];
    const ran = await Promise.all(cases.map(([, args]) => run(args, { input: "other bytes" })));
    for (const [index, { code, stdout, stderr }] of ran.entries()) {
      const [expected, args, pattern] = cases[index] ?? assert.fail();
      assert.equal(code, expected, `${args.join(" ")}: ${stderr}`);
      assert.match(stderr, pattern);
      assert.equal(stdout, "", "a failure writes nothing to standard output");
    }
    const { code, stderr } = await run(["cat", "missing.txt", "--json"]);
    const [{ error, slug, status } = {}] = objects(stderr);
    assert.deepEqual(
      { code, error, slug, status },
      { code: 3, error: "notFound", slug: "file-not-found", status: 404 },
    );
  });

  test("share, cat and replicas do not treat an S3 folder marker as a file", async () => {
    const client = await cluster.registerClient();
    await client.deposit("n1", "photos/", "");
    const { clientId, secret } = client.credentials;
    const owner = { ...environment, DEPOSITO_CLIENT_ID: clientId, DEPOSITO_CLIENT_SECRET: secret };
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [["share", "photos"], /^error: photos is a folder\nhint: deposito share photos\/ makes a link/],
      [["cat", "photos/"], /^error: photos\/ is a folder\nhint: deposito get photos\//],
      [["replicas", "photos", "3"], /^error: photos is a folder\nhint: deposito replicas photos\/ COUNT changes/],
    ];
    for (const [args, pattern] of cases) {
      const { code, stdout, stderr } = await runDeposito(args, owner, { folder });
      assert.deepEqual({ code, stdout }, { code: 3, stdout: "" }, args.join(" "));
      assert.match(stderr, pattern);
    }
  });

  test("rm --recursive removes files only after confirmation", async (t) => {
    await runOk(["put", "-", "--name", "old/1"], { input: "1" });
    await runOk(["put", "-", "--name", "old/2"], { input: "2" });
    const refused = await run(["rm", "--recursive", "old/"]);
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /^error: this removes 2 files under old\/\nhint: .*add --force/);
    const terminal = Terminal.open(t, ["rm", "--recursive", "old/"], { environment, folder });
    await terminal.waitFor("Go ahead? (y/N)");
    terminal.enter("y");
    assert.equal(await terminal.exited, 0, terminal.text);
    assert.equal((await run(["ls", "old/"])).code, 3);
  });

  test("on a terminal, a progress bar shows the bytes sent and then the replicas created", async (t) => {
    writeFileSync(join(folder, "movie.bin"), Buffer.alloc(40_000_000, "frames"));
    const put = Terminal.open(t, ["put", "movie.bin", "--replicas", "1"], { environment, folder });
    assert.equal(await put.exited, 0, put.text);
    assert.match(put.written, /movie\.bin {2}[█░]{20} +\d+ % .*\/ 38\.1 MiB/);
    assert.equal(put.text, "created  movie.bin  38.1 MiB  1 replica", "the progress bar is erased at the end");
    const more = Terminal.open(t, ["replicas", "movie.bin", "3", "--wait"], { environment, folder });
    assert.equal(await more.exited, 0, more.text);
    assert.match(more.written, /replicating 1\/3/);
  });

  test("an operator transfers leadership, drains a node, and adds and removes another", async () => {
    const operate = async (...args: readonly string[]): Promise<string> => {
      const token = { DEPOSITO_ADMIN_TOKEN: cluster.secrets.DEPOSITO_ADMIN_TOKEN };
      const { code, stdout, stderr } = await runDeposito(args, { ...environment, ...token }, { folder });
      assert.equal(code, 0, `${args.join(" ")}\n${stderr}`);
      return stdout;
    };
    assert.equal(await operate("leader", "n1"), "n1\n");
    await operate("node", "drain", "n3");
    assert.match(
      await operate("status"),
      /^test: n1 is the leader.*\n3 of 3 voters up, on 1 machine; .*\n[^]*n3 .*draining/,
    );
    await operate("node", "drain", "n3", "--cancel");

    const n4 = await cluster.createSpareNode("n4");
    n4.start();
    await waitForJoinHint(cluster, n4);
    const { host, port } = n4.node.peer;
    assert.equal(await operate("node", "add", "n4", `${host}:${port}`, "--wait"), "n4  is a voter\n");
    const changed = await operate("node", "set", "n4", "--role", "storage", "--zone", "cellar", "--wait");
    assert.equal(changed, "n4  has the new settings\n");
    assert.match(await operate("status"), /3 of 3 voters up[^]*n4 .*storage .*cellar/);
    const drained = await operate("node", "drain", "n4", "--wait");
    assert.equal(drained, "n4  has no replicas left and stays a member\n");
    n4.expectExit();
    assert.equal(await operate("node", "remove", "n4", "--wait"), "n4  is removed\n");
  });

  test("a command fails over to the next node when the first one is killed", async () => {
    await runOk(["put", "-", "--name", "survivor.txt", "--replicas", "3"], { input: "still here" });
    const [{ endpoints } = {}] = objects((await runOk(["profile", "show", "--json"])).stdout);
    const [first] = endpoints as string[];
    await cluster.members.find(({ api }) => api === first)?.kill();
    const { stdout, stderr } = await runOk(["cat", "survivor.txt"]);
    assert.equal(stdout, "still here");
    assert.match(stderr, /is not responding .*trying the next node/);
    assert.equal((await runOk(["cat", "survivor.txt"])).stderr, "", "the next command starts with another node");
  });
});
