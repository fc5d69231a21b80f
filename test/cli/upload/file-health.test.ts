import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { promisify } from "node:util";
import { silentProgress } from "../../../cli/output/progress.ts";
import { Session } from "../../../cli/session.ts";
import { depositFile } from "../../../cli/upload/deposit-file.ts";
import { compareBytes } from "../../../cli/upload/remote-records.ts";
import { startFaultyProxy } from "../../client/support/faulty-proxy.ts";
import { bundled } from "../../support/node-bundle.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { startCliUser } from "../support/cli-user.ts";

describe("Command line: an original that check or put calls safe can be deleted without loss", async () => {
  const { api, client, environment, run } = await startCliUser();
  const { cluster } = api;

  test("nodes of 0.1.0 do not say that a file is lost, and it is told all the same", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "file"), "bytes");
    assert.equal((await run(["put", "file"], { folder })).code, 0);
    const asked: string[] = [];
    api.server.on("request", ({ method, url }) => asked.push(`${method} ${url}`));
    const old = await startFaultyProxy(`http://127.0.0.1:${api.port}`, {
      // Of the same length, so that the message stays whole.
      toClient: () => (bytes) =>
        Buffer.from(
          bytes
            .toString("latin1")
            .replace(/"state":"(?=lost|safe)/g, '"other":"')
            .replaceAll('"remedy"', '"others"'),
          "latin1",
        ),
    });
    const ask = (...args: string[]) => runDeposito(args, { ...environment, DEPOSITO_ENDPOINTS: old }, { folder });
    assert.match((await ask("check", "file")).stdout, /^same /);
    await cluster.loseReplicas(await cluster.record(0, "file"));
    const { code, stdout } = await ask("check", "file");
    assert.deepEqual([code, stdout], [8, "lost  file\n"]);
    assert.match((await ask("stat", "file")).stdout, /lost: no node has the bytes/);
    await ask("put", "file");
    assert.ok(asked.includes("POST /v1/archive"), "the bytes are sent again");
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

  test("a file that was removed while it was read here is neither called the same nor unchanged", async (t) => {
    const path = join(temporaryFolder(t), "file");
    writeFileSync(path, "bytes");
    const session = new Session({ quiet: true }, { ...environment }, new AbortController().signal);
    const file = { path, name: "read for long", sizeBytes: 5 };
    const record = await client.put(file.name, "bytes");
    const long = { file, record, fetchedAtMs: Number.NEGATIVE_INFINITY };
    assert.equal((await compareBytes(session, long)).isSame, true);
    await client.remove(file.name);
    assert.deepEqual(await compareBytes(session, long), { record: undefined, isSame: false });
    assert.equal((await depositFile(session, long, {}, silentProgress.start(file.name))).outcome, "created");
  });

  test("put ends well for an unchanged file only where as many replicas stand as a deposit makes", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "few"), "bytes");
    const put = async () => await run(["put", "few", "--replicas", "3", "--type", "text/plain"], { folder });
    assert.equal((await put()).code, 0);
    const { blob, holders } = await cluster.record(0, "few");
    await cluster.loseReplicas({ blob, holders: holders.filter(({ node }) => node !== "n1") });
    const { code, stdout, stderr } = await put();
    assert.equal(code, 6);
    assert.match(stdout, /^unchanged {2}few .* 1 of 3 replicas/);
    assert.match(stderr, /hint: replicas are being made/);
    const retyped = await run(["put", "few", "--type", "text/csv"], { folder });
    assert.deepEqual([retyped.code, retyped.stdout.slice(0, 8)], [6, "replaced"], "its bytes are as they were");
    assert.equal((await put()).code, 6);
    const other = ["put", "few", "--name", "restarted", "--replicas", "3"];
    assert.equal((await run(other, { folder })).code, 0);
    const restarted = await cluster.record(0, "restarted");
    await cluster.loseReplicas({ ...restarted, holders: restarted.holders.filter(({ node }) => node === "n3") });
    cluster.takeDown(1);
    t.after(() => cluster.bringUp(1));
    assert.equal((await run(other, { folder })).code, 0, "a node that is restarted keeps what it has");
  });

  test("a file that is called - is not taken for standard input", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "-"), Buffer.alloc(300_000, "x")); // large enough to be read as a stream
    assert.equal((await run(["put", "."], { folder })).code, 0);
    assert.match((await run(["check", "."], { folder })).stdout, /^same /);
    assert.match((await run(["get", "-"], { folder })).stdout, /^unchanged /);
  });

  test("what a shell numbers has no name of its own; with one, streams are compared like files", async () => {
    const shell = async (line: string) =>
      await promisify(execFile)("bash", ["-c", line, process.execPath, bundled("main")], {
        env: { ...process.env, ...environment },
      });
    const nameless = { code: 2, stderr: /\/dev\/fd\/\d+ has no name\nhint: .*--name/ };
    await assert.rejects(shell(`"$0" "$1" put <(printf one)`), nameless);
    await assert.rejects(shell(`"$0" "$1" check <(printf one)`), nameless);
    await shell(`printf one | "$0" "$1" put - --name one`);
    assert.match((await shell(`"$0" "$1" check <(printf one) --name one`)).stdout, /^same /);
    assert.match((await shell(`printf one | "$0" "$1" check - --name one`)).stdout, /^same /);
    await assert.rejects(shell(`printf two | "$0" "$1" check - --name one`), { code: 7 });
  });

  test("put does not say that it replaced a file, where an empty description takes away none", async (t) => {
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, "plain"), "bytes");
    const put = () => run(["put", "plain", "--type", "text/plain", "--description", ""], { folder });
    assert.match((await put()).stdout, /^created /);
    assert.match((await put()).stdout, /^unchanged /);
  });
});
