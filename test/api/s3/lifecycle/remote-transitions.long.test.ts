import assert from "node:assert/strict";
import { test } from "node:test";
import type { ReplicaCount } from "../../../../node/base/ids.ts";
import { PlacedFiles } from "../../../remote/support/placed-files.ts";
import { elements } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const dayMs = 86_400_000;
const path = "/photos?lifecycle";
const after30Days = { afterMs: 30 * dayMs, replicas: 1 as ReplicaCount };
const transition = (prefix: string, storageClass: string, days = 30) =>
  `<Rule><ID>to ${storageClass}</ID><Filter><Prefix>${prefix}</Prefix></Filter><Status>Enabled</Status>` +
  `<Transition><Days>${days}</Days><StorageClass>${storageClass}</StorageClass></Transition></Rule>`;

async function start() {
  const { cluster, s3 } = await startS3Server(2);
  const { service } = cluster.node(0);
  const address = { url: "http://store.test", bucket: "bucket", prefix: "" };
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
  const { id } = (await service.remotes.add({ name: "offsite", ...address, credentials })).record;
  await s3.request("PUT", "/photos");
  return {
    cluster,
    s3,
    service,
    id,
    put: (...rules: readonly string[]) =>
      s3.request("PUT", path, { body: `<LifecycleConfiguration>${rules.join("")}</LifecycleConfiguration>` }),
    classes: async () => elements((await s3.request("GET", path)).text, "StorageClass"),
    rules: async () => {
      const own = (await service.rules.changeable(cluster.grant)).find(({ folder }) => folder === "photos/");
      return [own?.remote, own?.later];
    },
  };
}

test("S3: a transition to a remote's name sets the remote and a count of 1, round-trips, and is deleted whole", async () => {
  const { s3, id, put, classes, rules } = await start();
  for (const name of ["OFFSITE", "offsite"]) {
    assert.equal((await put(transition("", name))).status, 200);
    assert.deepEqual(await rules(), [id, after30Days]);
    assert.deepEqual(await classes(), [name]);
  }
  await s3.request("DELETE", path);
  assert.deepEqual(await rules(), [undefined, undefined]);
});

test("S3: a folder's own remote outlives transitions, and is no transition itself", async () => {
  const { cluster, s3, service, id, put, classes, rules } = await start();
  await service.rules.set(cluster.grant, "photos/", { remote: id });
  for (const name of ["OFFSITE", "REPLICAS_1"]) {
    await put(transition("", name));
    assert.deepEqual(await classes(), [name]);
    await s3.request("DELETE", path);
    assert.deepEqual(await rules(), [id, undefined]);
  }
  await service.rules.set(cluster.grant, "photos/", { later: after30Days });
  assert.deepEqual(await classes(), []);
});

test("S3: a transition is refused if its remote is unknown or draining, or if another one comes first", async () => {
  const { service, put, rules } = await start();
  assert.match((await put(transition("", "ELSEWHERE"))).text, /InvalidStorageClass/);
  assert.equal((await put(transition("", "REPLICAS_1", 10), transition("old/", "OFFSITE"))).status, 501);
  await service.remotes.remove("offsite");
  assert.match((await put(transition("", "OFFSITE"))).text, /being removed/);
  assert.deepEqual(await rules(), [undefined, undefined]);
});

test("S3: a transition to a remote that was given up shows as the count that it still sets", async () => {
  const { service, put, classes } = await start();
  await put(transition("", "OFFSITE"));
  await service.remotes.remove("offsite", { acceptLoss: true });
  assert.deepEqual(await classes(), ["REPLICAS_1"]);
});

test("S3: an object that lies only on a remote has its name as the class, which no upload can request", async () => {
  const { cluster, s3 } = await startS3Server(2);
  const placed = await PlacedFiles.addRemote(cluster);
  const cold = await placed.depositCold(10);
  await placed.deposit(2, 10);
  for (const query of ["list-type=2", "versions"])
    assert.deepEqual(elements((await s3.request("GET", `/photos?${query}`)).text, "StorageClass"), [
      "VAULT",
      "STANDARD",
    ]);
  assert.equal((await s3.request("HEAD", `/${cold.name}`)).headers["x-amz-storage-class"], "VAULT");
  const attributes = await s3.request("GET", `/${cold.name}?attributes`, {
    headers: { "x-amz-object-attributes": "StorageClass" },
  });
  assert.deepEqual(elements(attributes.text, "StorageClass"), ["VAULT"]);
  const upload = await s3.request("PUT", "/photos/new", { body: "a", headers: { "x-amz-storage-class": "VAULT" } });
  assert.match(upload.text, /InvalidStorageClass.*Only a lifecycle transition/);
});
