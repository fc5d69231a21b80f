/** A lifecycle rule has moved objects of a mirror to an archive class, where each upload would be billed for months. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { startWithBackup } from "./support.ts";

/** `archive` archives the mirror's present objects under a prefix. */
async function start(t: TestContext) {
  const far = await startWithBackup(t);
  await far.save({ one: 1000 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  const cloud = far.store("cloud");
  const archived = new Set<string>();
  const uploads: string[] = [];
  const list = cloud.list.bind(cloud);
  t.mock.method(cloud, "list", async (...args: Parameters<typeof list>) => {
    const page = await list(...args);
    const objects = page.objects.map((each) => (archived.has(each.key) ? { ...each, isArchived: true } : each));
    return { ...page, objects };
  });
  cloud.beforeCall = ({ method, key }) => {
    if (method === "put" && archived.delete(key)) uploads.push(key);
    if (method === "get" && archived.has(key))
      throw new DepositoError("remote-damaged", "the object is in an archive tier");
  };
  const archive = (prefix: string) => {
    for (const key of cloud.objects.keys()) if (key.startsWith(prefix)) archived.add(key);
  };
  const untilArchived = (wanted: boolean) =>
    far.cluster.until(() => (far.mirror("cloud")?.isArchived === true) === wanted, `archived is ${wanted}`);
  const namesTime = async () => {
    const { remotes } = await far.cluster.node(0).service.clusterStatus();
    return remotes[0]?.mirrors?.[0]?.until !== undefined;
  };
  return { ...far, archived, uploads, archive, untilArchived, namesTime };
}

for (const prefix of ["data/", "backups/"])
  test(`Mirror: with ${prefix} archived, it gets only new objects, and counts again once all are readable`, async (t) => {
    const { archive, archived, uploads, untilArchived, namesTime, save, untilMirrored, assertRestores } =
      await start(t);

    archive(prefix);

    await untilArchived(true);
    await save({ two: 1000 });
    await untilMirrored("cloud");
    assert.deepEqual([uploads, await namesTime()], [[], false]);
    archived.clear();
    await untilArchived(false);
    assert.equal(await namesTime(), true);
    await assertRestores("cloud");
  });

for (const prefix of ["data/", "backups/"])
  test(`Mirror: with ${prefix} archived, a check uploads nothing again`, async (t) => {
    const { cluster, archive, uploads, verify, mirror } = await start(t);
    archive(prefix);

    await verify("cloud");

    assert.equal(mirror("cloud")?.isArchived, true);
    await cluster.until(() => mirror("cloud")?.suspects === undefined, "the leader has looked at the suspects");
    assert.deepEqual(uploads, []);
  });

test("Promotion: an archive ends it, and even a dead backup waits until the objects are readable", async (t) => {
  const { remotes, store, settle, archive, archived, untilArchived, mirror, backup } = await start(t);
  archive("data/");

  await settle(remotes.mirrors.promote("cloud"));

  await untilArchived(true);
  assert.deepEqual([backup().name, mirror("cloud")?.promotion], ["usb", undefined]);
  store("usb").faults.set("down", 1);
  await assert.rejects(settle(remotes.mirrors.promote("cloud", { acceptLoss: true })), /archive class/);
  archived.clear();
  await untilArchived(false);
  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));
  assert.equal(backup().name, "cloud");
});
