import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import {
  allFilesRange,
  allRowsRange,
  migrationKey,
  publicationsKey,
  rulesKey,
} from "../../../node/catalog/tables/keys.ts";
import { listedFile } from "../../../node/catalog/tables/listed-file.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { isMigrated } from "../../../node/catalog/versions/legacy-versions.ts";
import type { ScanStep } from "../../../node/maintenance/leader/in-steps.ts";
import { migration } from "../../../node/maintenance/leader/migration.ts";
import { VersionExpiry } from "../../../node/maintenance/leader/version-expiry.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { S3Client } from "../../api/s3/support/s3-client.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";
import { examples } from "../../support/long-form.ts";

const dayMs = 86_400_000;
const versioning = (status: string) => `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
const settings = {
  tagging: "<Tagging><TagSet><Tag><Key>team</Key><Value>a</Value></Tag></TagSet></Tagging>",
  cors: "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>",
  ownershipControls:
    "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>",
  publicAccessBlock:
    "<PublicAccessBlockConfiguration><BlockPublicPolicy>true</BlockPublicPolicy></PublicAccessBlockConfiguration>",
};
const lifecycle =
  "<LifecycleConfiguration><Rule><ID>old</ID><Filter><Prefix>logs/</Prefix></Filter><Status>Enabled</Status><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>";
const buckets = ["empty", "plain", "site", "suspended", "versioned"];
const names = ["deleted", "twice-deleted", "moved", "replaced"];

/** Three nodes with the kinds of data that a client can create at level 3. */
class Upgrade {
  readonly cluster: InProcessCluster;
  readonly s3: S3Client;
  readonly http: HttpClient;
  #sent = 0;

  private constructor(cluster: InProcessCluster, s3: S3Client, http: HttpClient) {
    this.cluster = cluster;
    this.s3 = s3;
    this.http = http;
  }

  static async start(): Promise<Upgrade> {
    const cluster = await InProcessCluster.start({ nodes: 3, level: 3, clusterSecret: "the secret of the cluster" });
    const upgrade = new Upgrade(cluster, await S3Client.open(cluster, 0), await HttpClient.open(cluster, 0));
    await upgrade.#fill();
    return upgrade;
  }

  async #fill(): Promise<void> {
    const { cluster } = this;
    await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: 9 * dayMs });
    for (const bucket of buckets) await this.change("PUT", `/${bucket}`);
    for (const [setting, body] of Object.entries(settings))
      for (const bucket of ["empty", "versioned"]) await this.change("PUT", `/${bucket}?${setting}`, body);
    await this.change("PUT", "/plain?lifecycle", lifecycle);
    await this.put("suspended/replaced", "versioned/replaced");
    for (const bucket of ["suspended", "versioned"])
      await this.change("PUT", `/${bucket}?versioning`, versioning("Enabled"));
    await this.put("suspended/deleted");
    await this.change("PUT", "/suspended?versioning", versioning("Suspended"));
    for (const bucket of ["plain", "suspended", "versioned"]) {
      for (const name of names) await this.put(`${bucket}/${name}`, `${bucket}/${name}`);
      for (const name of ["deleted", "twice-deleted"]) await this.change("DELETE", `/${bucket}/${name}`);
      await this.put(`${bucket}/twice-deleted`);
      await this.change("DELETE", `/${bucket}/twice-deleted`);
      await this.move(`${bucket}/moved`, `${bucket}/arrived`);
    }
    // More versions than one migration step handles.
    for (let at = 0; at < 70; at++) await cluster.deposit(0, "versioned/many", Buffer.from(`${at}`));
    await this.move("versioned/many", "plain/many");
    await this.change("PUT", "/site/open", "open", { "x-amz-acl": "public-read" });
    await this.put("site/closed");
  }

  async change(method: string, url: string, body = "", headers: Readonly<Record<string, string>> = {}): Promise<void> {
    this.cluster.clock.advance(1000);
    const { status, text } = await this.s3.request(method, url, { body, headers });
    assert.ok(status < 300, `${method} ${url}: ${text}`);
  }

  async put(...paths: readonly string[]): Promise<void> {
    for (const path of paths) await this.change("PUT", `/${path}`, `${++this.#sent}`);
  }

  async move(from: string, to: string): Promise<void> {
    const { cluster } = this;
    const move = {
      name: parseFileName(from),
      newName: parseFileName(to),
      metadata: {},
      preconditions: noPreconditions,
    };
    await cluster.node(0).service.edit({ grant: cluster.grant, ...move });
  }

  async raise(): Promise<void> {
    await this.cluster.node(0).replication.propose({ type: "raise-level", level: 4 });
  }

  /** A fresh migration, as on a node that has just become the leader. */
  migration(at = 0): ScanStep {
    return migration({ cluster: this.cluster.node(at).replication, logger: silentLogger });
  }

  /** The responses to all reads by clients and anonymous readers, by URL. */
  async responses(): Promise<Readonly<Record<string, string>>> {
    const ofBucket = ["versions", "versioning", "lifecycle", "acl", "list-type=2", ...Object.keys(settings)];
    const signed = ["/", ...buckets.flatMap((bucket) => ofBucket.map((query) => `/${bucket}?${query}`))];
    const histories = buckets.slice(1).flatMap((bucket) => names.map((name) => `/v1/versions/${bucket}/${name}`));
    const byApi = ["/v1/rules", "/v1/public-folders", "/v1/versions", "/v1/versions?deleted=true", ...histories];
    const responses: Record<string, string> = {};
    const note = (url: string, { status, text }: { readonly status: number; readonly text: string }) => {
      responses[url] = `${status} ${status === 200 ? text : ""}`;
    };
    for (const url of signed) note(url, await this.s3.request("GET", url));
    for (const url of byApi) note(url, await this.http.request("GET", url));
    for (const url of ["/site/open", "/site/closed", "/plain/replaced"]) note(url, await this.s3.send("GET", url));
    return responses;
  }

  async mustBeMigrated(): Promise<void> {
    const { client, nodes } = this.cluster;
    const { catalog } = this.cluster.node(0).replication;
    const leftovers = [migrationKey, rulesKey(client), publicationsKey(client)].filter((key) => catalog.get(key));
    assert.deepEqual(leftovers, []);
    const files = (await catalog.range({ ...allFilesRange(undefined), limit: 1000 })).map((row) =>
      listedFile(client, row),
    );
    assert.deepEqual(
      files.filter((file) => !isMigrated(file)),
      [],
    );
    const listed = files.filter(({ ended, s3Version }) => ended && (s3Version === "own" || s3Version === "null"));
    assert.equal(
      readClient(catalog, client)?.versionBytes,
      listed.reduce((sum, { blob }) => sum + blob.sizeBytes, 0),
    );
    const rows = await Promise.all(
      nodes.map(({ replication }) => replication.catalog.range({ ...allRowsRange, limit: 1e6 })),
    );
    for (const each of rows) assert.deepEqual(each, rows[0]);
  }
}

test("Migration: every response is the same before it, after each step, and at the end", async () => {
  const upgrade = await Upgrade.start();
  const before = await upgrade.responses();
  assert.deepEqual([before["/site/open"], before["/site/closed"]], ["200 open", "403 "]);
  assert.equal(before["/versioned?versions"]?.match(/<DeleteMarker>/g)?.length, 5);
  for (const setting of Object.keys(settings)) assert.match(before[`/empty?${setting}`] ?? "", /^200 /);
  await upgrade.raise();
  upgrade.cluster.takeDown(2);
  const step = upgrade.migration();
  let steps = 0;
  do assert.deepEqual(await upgrade.responses(), before, `after ${steps++} steps`);
  while (await step());
  assert.ok(steps > 3);
  upgrade.cluster.bringUp(2);
  await upgrade.mustBeMigrated();
});

test("Migration: the next leader resumes it after any command, even one with an unknown outcome", async () => {
  const upgrade = await Upgrade.start();
  const before = await upgrade.responses();
  await upgrade.raise();
  const { cluster } = upgrade;
  for (const { replication } of cluster.nodes)
    replication.intercept = (_, propose) => {
      propose();
      throw new DepositoError("no-quorum", "another node leads");
    };
  let leaders = 0;
  for (; cluster.node(0).replication.catalog.get(migrationKey) !== undefined; leaders++) {
    assert.ok(leaders < 20, "each leader makes progress");
    const step = upgrade.migration(leaders % 3);
    await assert.rejects(async () => {
      while (await step());
    }, /another node leads/);
  }
  assert.deepEqual(await upgrade.responses(), before);
  assert.ok(leaders >= 5, `${leaders}`);
  await upgrade.mustBeMigrated();
});

test("Migration: writes that race with any of its commands have the same effect as writes after it", async () => {
  const effects = async (beforeCommand: number) => {
    const upgrade = await Upgrade.start();
    const listed = (await upgrade.s3.request("GET", "/versioned?versions")).text;
    const idOf = (kind: string, name: string) =>
      new RegExp(`<${kind}><Key>${name}</Key>.*?<VersionId>(.*?)<`).exec(listed)?.[1];
    const write = async () => {
      await upgrade.change("DELETE", `/versioned/deleted?versionId=${idOf("DeleteMarker", "deleted")}`);
      await upgrade.change("DELETE", `/versioned/twice-deleted?versionId=${idOf("Version", "twice-deleted")}`);
      await upgrade.change("DELETE", `/versioned/replaced?versionId=${idOf("Version", "replaced")}`);
      // Avoid names whose marker level 3 shows only while they have no file: a write removes such a marker, as it does
      // at level 3.
      await upgrade.put("versioned/twice-deleted", "suspended/replaced", "plain/deleted");
      for (const path of ["versioned/arrived", "versioned/twice-deleted", "suspended/replaced"])
        await upgrade.change("DELETE", `/${path}`);
      await upgrade.change("DELETE", "/empty");
      await upgrade.change("PUT", "/empty");
      await upgrade.change("DELETE", "/versioned?cors");
    };
    await upgrade.raise();
    let commands = 0;
    upgrade.cluster.node(1).replication.intercept = async (_, propose) => {
      if (commands++ === beforeCommand) await write();
      return propose();
    };
    const step = upgrade.migration(1);
    while (await step());
    if (commands <= beforeCommand) await write();
    await upgrade.mustBeMigrated();
    // Ids and positions differ between clusters.
    const stableParts =
      /^\d+|<(?:DeleteMarker|Version|CORSRule|Tag)>|<(?:Key|IsLatest|ETag|Status|Name)>[^<]*|"name":"[^"]*"/g;
    return Object.entries(await upgrade.responses()).map(
      ([url, text]) => `${url} ${text.match(stableParts)?.join(" ")}`,
    );
  };
  const afterIt = await effects(Number.POSITIVE_INFINITY);
  for (let beforeCommand = 0; beforeCommand < 4; beforeCommand += examples(2, 1))
    assert.deepEqual(await effects(beforeCommand), afterIt, `${beforeCommand}`);
});

test("Migration: nothing expires or is evicted until it is finished", async () => {
  const upgrade = await Upgrade.start();
  const { cluster } = upgrade;
  const { replication, service } = cluster.node(0);
  await upgrade.raise();
  await service.editClient(cluster.client, { quotaBytes: 1 });
  cluster.clock.advance(99 * dayMs);
  const expiry = new VersionExpiry({
    jobs: cluster.node(0).jobs,
    cluster: replication,
    gossipOf: () => undefined,
    limits: { minFreeBytes: 0 },
    clock: cluster.clock,
  });
  const versions = async () => {
    while (await expiry.step());
    return replication.totals().noncurrent?.files ?? 0;
  };
  const before = replication.totals().noncurrent?.files ?? 0;
  assert.equal(await versions(), before);
  const step = upgrade.migration();
  while (await step());
  assert.ok((await versions()) < before);
});
