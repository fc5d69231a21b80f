import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { silentProgress } from "../../../cli/output/progress.ts";
import { Session } from "../../../cli/session.ts";
import { depositFile } from "../../../cli/upload/deposit-file.ts";
import { compareBytes } from "../../../cli/upload/remote-records.ts";
import { runShell } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

describe("Command line: an original that check or put reports as safe can be deleted without loss", async () => {
  const { api, client, environment, run } = await startCliUser();
  const { cluster } = api;

  test("a lost file is detected by check and stat, and put sends its bytes again", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "file"), "bytes");
    assert.equal((await run(["put", "file"], { folder })).code, 0);
    const requests: string[] = [];
    api.server.on("request", ({ method, url }) => requests.push(`${method} ${url}`));
    const runInFolder = (...args: string[]) => run(args, { folder });
    assert.match((await runInFolder("check", "file")).stdout, /^same /);
    await cluster.loseReplicas(await cluster.record(0, "file"));
    const { code, stdout } = await runInFolder("check", "file");
    assert.deepEqual([code, stdout], [8, "lost  file\n"]);
    assert.match((await runInFolder("stat", "file")).stdout, /lost: no node can read the data/);
    await runInFolder("put", "file");
    assert.ok(requests.includes("POST /v1/archive"), "the bytes are sent again");
  });

  test("check --verify counts only replicas that their nodes have just read", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "rotten"), "bytes");
    assert.equal((await run(["put", "rotten", "--replicas", "3"], { folder })).code, 0);
    const { blob, holders } = await cluster.record(0, "rotten");
    await cluster.nodes.find(({ id }) => id === holders[0]?.node)?.blobs.remove([blob.blobId]);
    assert.match((await run(["check", "rotten"], { folder })).stdout, /^same /);
    const { code, stdout } = await run(["check", "rotten", "--verify"], { folder });
    assert.deepEqual([code, stdout], [6, "short of replicas  rotten\n"]);
  });

  test("a file that is removed from the cluster during the local read is reported as neither same nor unchanged", async (t) => {
    const path = join(temporaryFolder(t), "file");
    writeFileSync(path, "bytes");
    const session = new Session({ quiet: true }, { ...environment }, new AbortController().signal);
    const file = { path, name: "read for long", sizeBytes: 5 };
    const record = await client.put(file.name, "bytes");
    const long = { file, record, fetchedAtMs: Number.NEGATIVE_INFINITY };
    assert.equal((await compareBytes(session, long)).finding, "same");
    await client.remove(file.name);
    assert.deepEqual(await compareBytes(session, long), { record: undefined, finding: "not-deposited" });
    assert.equal((await depositFile(session, long, {}, silentProgress.start(file.name))).outcome, "created");
  });

  test("put of an unchanged file succeeds only if it has as many replicas as a new deposit would create", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "few"), "bytes");
    const put = async () => await run(["put", "few", "--replicas", "3", "--type", "text/plain"], { folder });
    assert.equal((await put()).code, 0);
    const { blob, holders } = await cluster.record(0, "few");
    await cluster.loseReplicas({ blob, holders: holders.filter(({ node }) => node !== "n1") });
    const { code, stdout, stderr } = await put();
    assert.equal(code, 6);
    assert.match(stdout, /^unchanged {2}few .* 1 of 3 replicas/);
    assert.match(stderr, /hint: replication is in progress/);
    const retyped = await run(["put", "few", "--type", "text/csv"], { folder });
    assert.deepEqual([retyped.code, retyped.stdout.slice(0, 8)], [6, "replaced"], "the bytes are unchanged");
    assert.equal((await put()).code, 6);
    const other = ["put", "few", "--name", "restarted", "--replicas", "3"];
    assert.equal((await run(other, { folder })).code, 0);
    const restarted = await cluster.record(0, "restarted");
    await cluster.loseReplicas({ ...restarted, holders: restarted.holders.filter(({ node }) => node === "n3") });
    cluster.takeDown(1);
    t.after(() => cluster.bringUp(1));
    assert.equal((await run(other, { folder })).code, 0, "a restarting node keeps its replicas");
  });

  test("a file named - is not mistaken for standard input", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "-"), Buffer.alloc(300_000, "x")); // large enough to be read as a stream
    assert.equal((await run(["put", "."], { folder })).code, 0);
    assert.match((await run(["check", "."], { folder })).stdout, /^same /);
    assert.match((await run(["get", "-"], { folder })).stdout, /^unchanged /);
  });

  test("a process substitution needs --name, and is then deposited and compared like a file", async () => {
    for (const command of ["put", "check"]) {
      const { code, stderr } = await runShell(`deposito ${command} <(printf one)`, environment);
      assert.deepEqual([code, /\/dev\/fd\/\d+ has no name\nhint: .*--name/.test(stderr)], [2, true], stderr);
    }
    const line = "deposito put <(printf o; printf ne) --name one && deposito check <(printf one) --name one";
    assert.match((await runShell(line, environment)).stdout, /^created .*\nsame /);
    assert.match((await run(["check", "-", "--name", "one"], { input: "one" })).stdout, /^same /);
    assert.equal((await run(["check", "-", "--name", "one"], { input: "two" })).code, 7);
  });

  test("put with an empty description reports a file that has none as unchanged", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "plain"), "bytes");
    const put = () => run(["put", "plain", "--type", "text/plain", "--description", ""], { folder });
    assert.match((await put()).stdout, /^created /);
    assert.match((await put()).stdout, /^unchanged /);
  });
});
