import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { currentLevel } from "../../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../../node/catalog/model/names.ts";
import { restorableMsOf } from "../../../../node/catalog/tables/rules.ts";
import { type Buckets, lifecycle, openBuckets, versioning } from "../support/buckets.ts";

const dayMs = 86_400_000;
const enable = { body: versioning("Enabled") };
const noncurrent = (days: number) =>
  `<NoncurrentVersionExpiration><NoncurrentDays>${days}</NoncurrentDays></NoncurrentVersionExpiration>`;

async function documentOf({ requestOk }: Buckets, bucket: string): Promise<string> {
  return (await requestOk("GET", `/${bucket}?lifecycle`)).text;
}

/** Each rule's prefix and periods, such as `logs/ NoncurrentDays 7`. */
async function reported(context: Buckets, bucket: string): Promise<readonly string[]> {
  return (await documentOf(context, bucket))
    .split("<Rule>")
    .slice(1)
    .map((rule) => {
      const periods = [...rule.matchAll(/<(\w*Days\w*)>(\d+)/g)].map(([, name, days]) => `${name} ${days}`);
      return [/<Prefix>([^<]*)/.exec(rule)?.[1] || "*", ...periods].join(" ");
    });
}

async function openRuled() {
  const context = await openBuckets();
  const { service, cluster, requestOk } = context;
  await requestOk("PUT", "/docs");
  await requestOk("PUT", "/docs?versioning", enable);
  for (const [folder, change] of [
    ["", { removeAfterMs: 365 * dayMs, endUploadsMs: 2 * dayMs, restorableMs: dayMs }],
    ["docs/", { restorableMs: 1.5 * dayMs }],
    ["docs/long/", { restorableMs: 90 * dayMs, removeAfterMs: 0 }],
    ["docs/tmp/", { restorableMs: 2000 }],
  ] as const)
    await service.rules.set(cluster.grant, folder, change);
  return { ...context, rules: () => service.rules.changeable(cluster.grant) };
}

test("Own rules: S3 reports the periods of a bucket, of its folders and of all files, but no trash", async () => {
  const context = await openRuled();
  const inherited = "* Days 365 DaysAfterInitiation 2";
  assert.deepEqual(await reported(context, "docs"), [
    "* Days 365 NoncurrentDays 1 DaysAfterInitiation 2",
    "long/ NoncurrentDays 90",
    "tmp/ NoncurrentDays 1",
  ]);
  assert.match(await documentOf(context, "docs"), /<ID>deposito-rule-versions-2s-/);
  await context.service.rules.set(context.cluster.grant, "other/", { restorableMs: 30 * dayMs });
  assert.deepEqual(await reported(context, "other"), [inherited]);
  await context.requestOk("PUT", "/other?versioning", enable);
  assert.deepEqual(await reported(context, "other"), [inherited]);
});

test("Own rules: putting back what was read changes nothing, and an added rule changes only its own prefix", async () => {
  const context = await openRuled();
  const { requestOk, rules } = context;
  const [before, shown] = [await rules(), await reported(context, "docs")];
  const body = await documentOf(context, "docs");
  await requestOk("PUT", "/docs?lifecycle", { body });
  assert.deepEqual(await rules(), before);

  const added = `<Rule><Filter><Prefix>new/</Prefix></Filter><Status>Enabled</Status>${noncurrent(5)}</Rule>`;
  await requestOk("PUT", "/docs?lifecycle", { body: body.replace("<Rule>", `${added}<Rule>`) });
  await requestOk("PUT", "/docs?lifecycle", { body: await documentOf(context, "docs") });
  assert.deepEqual(await reported(context, "docs"), ["new/ NoncurrentDays 5", ...shown]);
  await requestOk("DELETE", "/docs?lifecycle");
  assert.deepEqual(await rules(), before);
});

test("Own rules: a reported rule that was edited, or has changed since it was read, is refused", async () => {
  const context = await openRuled();
  const body = await documentOf(context, "docs");
  const put = (text: string) => context.status("PUT", "/docs?lifecycle", { body: text });
  for (const [text, edited] of [
    [">90<", ">9<"],
    ["Enabled", "Disabled"],
    ["</Days>", "</Days><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>"],
  ] as const)
    assert.equal(await put(body.replace(text, edited)), 409, edited);
  await context.service.rules.set(context.cluster.grant, "docs/tmp/", { restorableMs: 30 * dayMs });
  assert.equal(await put(body), 409);
});

test("Own rules: leaving out one of several reported rules is refused, and a program's own configuration is not", async () => {
  const context = await openRuled();
  const own = { body: lifecycle(noncurrent(5)) };
  for (const _ of ["first", "repeated"]) await context.requestOk("PUT", "/docs?lifecycle", own);
  const rules = (await documentOf(context, "docs")).split(/(?=<Rule>)/);
  const body = rules.filter((rule) => !rule.includes("long/")).join("");
  await assert.rejects(
    context.requestOk("PUT", "/docs?lifecycle", { body }),
    /409.*deposito rule remove.*docs\/long\//s,
  );
});

test("Own rules: a document whose own rule overrides a reported one can be put twice", async () => {
  const context = await openRuled();
  const added =
    "<Rule><ID>x</ID><Filter></Filter><Status>Enabled</Status><Expiration><Days>900</Days></Expiration></Rule>";
  const body = (await documentOf(context, "docs")).replace("<Rule>", `${added}<Rule>`);
  for (const _ of ["first", "repeated"]) await context.requestOk("PUT", "/docs?lifecycle", { body });
});

/** A versioned bucket, under rules for all files that delete none of its objects. */
async function openInheriting() {
  const context = await openBuckets();
  const { service, cluster, requestOk } = context;
  await service.rules.set(cluster.grant, "", { endUploadsMs: 7 * dayMs, restorableMs: dayMs, removeAfterMs: 0 });
  await requestOk("PUT", "/docs");
  await requestOk("PUT", "/docs?versioning", enable);
  const uploadsMs = () => service.rules.of({ clientId: cluster.client, name: parseFileName("docs/a") }).endUploadsMs;
  return { ...context, uploadsMs };
}

test("Own rules: inherited rules that delete no object are not reported, and stay in force", async () => {
  const context = await openInheriting();
  await context.requestOk("PUT", "/docs?lifecycle", { body: lifecycle(noncurrent(5)) });
  assert.deepEqual(await reported(context, "docs"), ["logs/ NoncurrentDays 5"]);
  await context.requestOk("DELETE", "/docs?lifecycle");
  assert.equal(await context.status("GET", "/docs?lifecycle"), 404);

  await context.service.rules.set(context.cluster.grant, "docs/tmp/", { removeAfterMs: dayMs });
  await context.requestOk("PUT", "/docs?lifecycle", { body: await documentOf(context, "docs") });
  assert.deepEqual(await reported(context, "docs"), ["tmp/ Days 1"]);
  assert.equal(context.uploadsMs(), 7 * dayMs);
});

test("Own rules: a period from before level 6 stays that of S3 versions only in a bucket that had versioning", async () => {
  const context = await openBuckets(5);
  const { service, cluster, replication, requestOk } = context;
  for (const folder of ["early/", "late/", "late/d/", "listed/", "listed/logs/"])
    await service.rules.set(cluster.grant, folder, { restorableMs: 30 * dayMs });
  await replication.propose({
    type: "set-rules",
    clientId: cluster.client,
    folder: "early/",
    s3Versions: "enabled",
    at: 0,
  });
  await requestOk("PUT", "/listed?lifecycle", { body: lifecycle(noncurrent(5)) });

  await replication.propose({ type: "raise-level", level: currentLevel });
  assert.deepEqual(await reported(context, "early"), ["* NoncurrentDays 30"]);
  for (const bucket of ["early", "late", "listed"]) await requestOk("PUT", `/${bucket}?versioning`, enable);
  const days = (name: string) => {
    const { s3VersionsMs = 0, trashMs = 0 } = service.rules.of({
      clientId: cluster.client,
      name: parseFileName(name),
    });
    return `versions ${s3VersionsMs / dayMs}, trash ${trashMs / dayMs}`;
  };
  assert.deepEqual(["early/a", "late/d/a", "listed/logs/a"].map(days), [
    "versions 30, trash 30",
    "versions 36500, trash 30",
    "versions 5, trash 30",
  ]);
  await requestOk("DELETE", "/listed?lifecycle");
  assert.equal(days("listed/logs/a"), "versions 36500, trash 30");
});

test("Own rules: each step of the manual's example leaves the periods that its table shows", async () => {
  const { service, cluster, requestOk } = await openBuckets();
  await requestOk("PUT", "/photos");
  const setDays = (days: number) => service.rules.set(cluster.grant, "photos/", { restorableMs: days * dayMs });
  const daysText = (ms: number | undefined) => (ms === undefined ? "none" : (ms / dayMs).toLocaleString("en"));
  const found: string[] = [];
  for (const step of [
    () => setDays(30),
    () => requestOk("PUT", "/photos?versioning", enable),
    () => setDays(90),
    () => requestOk("PUT", "/photos?lifecycle", { body: lifecycle(noncurrent(7)).replace("logs/", "") }),
    () => requestOk("DELETE", "/photos?lifecycle"),
    () => requestOk("PUT", "/photos?versioning", { body: versioning("Suspended") }),
  ]) {
    await step();
    const rules = service.rules.of({ clientId: cluster.client, name: parseFileName("photos/a") });
    found.push([rules.trashMs, rules.s3VersionsMs, restorableMsOf(rules)].map(daysText).join(" | "));
  }

  const page = readFileSync(new URL("../../../../docs/reference/rules.md", import.meta.url), "utf8");
  assert.deepEqual(found, page.match(/(?<=^\| \d\. [^|]+\| ).+(?= \|$)/gm));
});
