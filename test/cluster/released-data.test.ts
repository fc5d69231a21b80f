/**
 * `released-data/format-N.tar.gz` holds the data directories of three nodes of a level N release after a power cut,
 * with one unfinished upload.
 *
 * The data lists peer ports 4901 to 4903, which a node tries while a peer is not up yet. So another copy of an archive
 * must not run at those ports during this test: the two clusters would take each other's nodes for their own.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { request } from "undici";
import { readiness } from "../../cli/local/cluster-api.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { preloading } from "../support/preloads.ts";
import { sha256Of } from "../support/sha256.ts";

interface KeptFile {
  readonly sha256: string;
  readonly replicas: number;
  readonly contentType: string;
}

interface KeptRequest {
  readonly door: "api" | "s3";
  /** Omitted for an anonymous request. */
  readonly as?: { readonly id: string; readonly secret: string };
  readonly method?: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
}

interface Expected {
  /** The objects that were stored over S3. */
  readonly objects?: Readonly<Record<string, Pick<KeptFile, "sha256">>>;
  /** The release's responses to requests about versions, rules, keys, locks and public folders. */
  readonly answers?: readonly {
    readonly request: KeptRequest;
    readonly status: number;
    readonly sha256?: string;
    readonly has?: readonly string[];
  }[];
  readonly clients: readonly {
    readonly clientId: string;
    readonly secret: string;
    readonly files: Readonly<Record<string, KeptFile>>;
  }[];
  readonly upload: {
    readonly path: string;
    readonly offset: number;
    readonly size: number;
    readonly sha256: string;
    readonly repeats: string;
  };
}

const archive = (level: number) => fileURLToPath(new URL(`released-data/format-${level}.tar.gz`, import.meta.url));
const secrets = { DEPOSITO_SECRET: "fixture-secret-0123456789", DEPOSITO_ADMIN_TOKEN: "fixture-admin-0123456789" };

test("Upgrade: the first release's data opens with one node absent, which then catches up", async (t) => {
  const cluster = await startCluster(t, { config: { cluster: "format-1" }, secrets }, async (stopped) => {
    execFileSync("tar", ["-xzf", archive(1), "-C", stopped.folder, "./n1", "./n2", "./n3", "./expected.json"]);
    const [first, second] = [stopped.node("n1"), stopped.node("n2")];
    first.start();
    await stopped.eventually("a lone node says why it does not serve", async () =>
      /converting the metadata.*no leader/.test((await readiness(first.api)).reasons) ? true : undefined,
    );
    second.start();
    await stopped.waitReady();
    assert.equal((await stopped.status())?.level, currentLevel);
    assert.ok(stopped.members.some(({ dataDir }) => existsSync(layoutOf(dataDir).levelBackup)));
  });
  const expected = JSON.parse(readFileSync(join(cluster.folder, "expected.json"), "utf8")) as Expected;
  await assertFiles(cluster, expected);
  await assertWritable(cluster, expected);
});

test("Upgrade: the leader saves its backup although the disks are too full for new files", async (t) => {
  const { bavail, bsize } = statfsSync(tmpdir());
  const config = { cluster: "format-1", limits: { minFreeBytes: bavail * bsize } };
  const cluster = await startCluster(t, { config, secrets }, async ({ folder }) => {
    execFileSync("tar", ["-xzf", archive(1), "-C", folder, "./n1", "./n2", "./n3"]);
  });
  assert.ok(cluster.members.some(({ dataDir }) => existsSync(layoutOf(dataDir).levelBackup)));
});

test("Upgrade: level 3 data gives its release's responses, although the leader is killed in each step of the conversion", async (t) => {
  const ports = await freePorts(3);
  const members = ["n1", "n2", "n3", "expected.json"].map((name) => `format-3/${name}`);
  const cluster = await startCluster(
    t,
    {
      config: { cluster: "fixture" },
      environment: preloading("die-in-conversion"),
      secrets,
      mapNodes: (nodes) =>
        nodes.map((node, at) => ({ ...node, zone: "abc".charAt(at), s3: { host: "127.0.0.1", port: ports[at] ?? 0 } })),
    },
    async (stopped) => {
      execFileSync("tar", ["-xzf", archive(3), "-C", stopped.folder, "--strip-components=1", ...members]);
      let kills = 0;
      await stopped.eventually("five leaders are killed", async () => {
        kills += stopped.members.flatMap((member) => member.takeCrashes()).length;
        for (const member of stopped.members) if (!member.isRunning) member.start();
        return kills === 5 || undefined;
      });
    },
  );
  const expected = JSON.parse(readFileSync(join(cluster.folder, "expected.json"), "utf8")) as Expected;
  const { answers = [], objects = {}, clients } = expected;
  const [owner] = clients;
  assert.ok(owner && answers.length > 0);
  const send = async ({ door: coordinator, as, method = "GET", path, query }: KeptRequest, at: number) => {
    const port = (coordinator === "s3" ? ports[at % 3] : cluster.members[at % 3]?.node.api.port) ?? 0;
    const url = query === undefined ? path : `${path}?${new URLSearchParams(query).toString()}`;
    const signed = as && { method, url, port, clientId: as.id, secret: as.secret, nowMs: Date.now() };
    const basic = as && { authorization: `Basic ${btoa(`${as.id}:${as.secret}`)}` };
    const headers = (coordinator === "s3" ? signed && signRequest(signed) : basic) ?? {};
    const { statusCode, body } = await request(`http://127.0.0.1:${port}${url}`, { method, headers, reset: true });
    return { status: statusCode, bytes: Buffer.from(await body.arrayBuffer()) };
  };
  await assertFiles(cluster, expected);
  for (const [name, { sha256 }] of Object.entries(objects)) {
    const as: KeptRequest["as"] = { id: owner.clientId, secret: owner.secret };
    assert.equal(sha256Of((await send({ door: "s3", as, path: encodeURI(`/${name}`) }, 0)).bytes), sha256, name);
  }
  for (const [at, { request: kept, status, sha256, has = [] }] of answers.entries()) {
    const { status: found, bytes } = await send(kept, at);
    const missing = has.filter((text) => !bytes.includes(text));
    assert.deepEqual([found, sha256 && sha256Of(bytes), missing], [status, sha256, []], kept.path);
  }
  await assertWritable(cluster, expected);
});

async function assertFiles(cluster: Cluster, expected: Expected): Promise<void> {
  const byS3 = new Set(["album/", ...Object.keys(expected.objects ?? {})]);
  for (const { files, ...credentials } of expected.clients) {
    const client = cluster.clientOf(credentials);
    const { records } = (await client.list("n1", { limit: 1000 })).json() as { records: { name: string }[] };
    assert.deepEqual(
      records.flatMap(({ name }) => (byS3.has(name) ? [] : name)).toSorted(),
      Object.keys(files).toSorted(),
    );
    for (const [name, { sha256, replicas, contentType }] of Object.entries(files)) {
      for (const { id } of cluster.members) {
        const reply = await client.retrieve(id, name);
        const found = [reply.status, sha256Of(reply.bytes), reply.header("content-type")];
        assert.deepEqual(found, [200, sha256, contentType], `${name} at ${id}`);
        assert.equal(reply.header("deposito-replicas"), String(replicas), name);
      }
    }
  }
}

/** Finishes the unfinished upload, and deposits a new file. */
async function assertWritable(cluster: Cluster, expected: Expected): Promise<void> {
  const [owner] = expected.clients;
  assert.ok(owner);
  const client = cluster.clientOf(owner);
  const { path, offset, size, sha256, repeats } = expected.upload;
  const headers = { "tus-resumable": "1.0.0" };
  const head = await client.send("n1", "HEAD", path, { headers });
  assert.equal(head.header("upload-offset"), String(offset));
  const rest = Buffer.alloc(size, repeats.slice(0, repeats.indexOf("deposito ") + "deposito ".length)).subarray(offset);
  const type = { "content-type": "application/offset+octet-stream", "upload-offset": String(offset) };
  await client.send("n2", "PATCH", path, { headers: { ...headers, ...type }, body: rest });
  assert.equal(sha256Of((await client.retrieve("n3", "uploads/half.bin")).bytes), sha256);
  assert.equal((await client.deposit("n2", "new.txt", "new", { replicas: 3 })).status, 201);
}
