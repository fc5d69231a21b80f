import assert from "node:assert/strict";
import { test } from "node:test";
import type { AllRules } from "../../../../client/wire/rules.ts";
import type { VersionPage } from "../../../../client/wire/versions.ts";
import type { FileCommand } from "../../../../node/catalog/commands/command-types.ts";
import { LifecycleScanner } from "../../../../node/maintenance/leader/lifecycle-scanner.ts";
import { VersionExpiry } from "../../../../node/maintenance/leader/version-expiry.ts";
import { openBuckets, versioning } from "../support/buckets.ts";
import { openWithUser } from "../support/users.ts";

const dayMs = 86_400_000;
const tag = (key: string, value: string) => `<Tag><Key>${key}</Key><Value>${value}</Value></Tag>`;
const tagging = (...tags: readonly string[]) => `<Tagging><TagSet>${tags.join("")}</TagSet></Tagging>`;
const rule = (id: string, filter: string, actions: string) =>
  `<Rule><ID>${id}</ID><Status>Enabled</Status><Filter>${filter}</Filter>${actions}</Rule>`;
const documentOf = (rules: readonly string[]) => `<LifecycleConfiguration>${rules.join("")}</LifecycleConfiguration>`;
const days = (count: number) => `<Expiration><Days>${count}</Days></Expiration>`;
const noncurrent = (content: string) => `<NoncurrentVersionExpiration>${content}</NoncurrentVersionExpiration>`;
const newest = (count: number) => noncurrent(`<NewerNoncurrentVersions>${count}</NewerNoncurrentVersions>`);
const afterADay = noncurrent("<NoncurrentDays>1</NoncurrentDays>");
const temporary = tag("kind", "tmp");
const asTemporary = { "x-amz-tagging": "kind=tmp" };

/** Starts a node with the bucket `box`, whose leader's jobs run only when the test says so. */
async function openBox({ isVersioned = true, headers = {} } = {}) {
  const buckets = await openBuckets();
  const { cluster, replication, requestOk } = buckets;
  await requestOk("PUT", "/box", { headers });
  if (isVersioned) await requestOk("PUT", "/box?versioning", { body: versioning("Enabled") });
  let aheadMs = 0;
  const clock = { monotonicMs: () => 0, wallMs: () => cluster.clock.wallMs() + aheadMs };
  return {
    ...buckets,
    configure: (...rules: readonly string[]) => requestOk("PUT", "/box?lifecycle", { body: documentOf(rules) }),
    /** Returns the version id. */
    put: async (key: string, size: number, more = {}) =>
      String(
        (await requestOk("PUT", `/box/${key}`, { body: "x".repeat(size), headers: more })).headers["x-amz-version-id"],
      ),
    /** Lists each version as its key and size, and each delete marker as its key. */
    async listing() {
      const { text } = await requestOk("GET", "/box?versions");
      const entries = text.matchAll(/<(Version|DeleteMarker)>.*?<Key>(.*?)<(?:(?!<\/\1>).)*?(?:<Size>(\d+)|<\/\1>)/gs);
      return [...entries].map(([, , key, size = ""]) => `${key}${size}`).toSorted();
    },
    /** Runs the jobs as if days had passed. `meanwhile` runs between their first scan and its commands. */
    async maintain(afterDays = 0, meanwhile?: (commands: readonly FileCommand[]) => Promise<unknown>) {
      aheadMs = afterDays * dayMs;
      let interference = meanwhile;
      const view: typeof replication = Object.create(replication, {
        catalog: { value: replication.catalog },
        changes: { value: replication.changes },
        members: { value: () => replication.members() },
        totals: { value: () => replication.totals() },
        propose: {
          async value(request: Parameters<typeof replication.propose>[0]) {
            const interfere = interference;
            interference = undefined;
            if (request.type === "batch") await interfere?.(request.commands);
            return replication.propose(request);
          },
        },
      });
      for (const Job of [LifecycleScanner, VersionExpiry]) {
        const job = new Job({
          jobs: cluster.node(0).jobs,
          cluster: view,
          gossipOf: () => undefined,
          limits: { minFreeBytes: 0 },
          clock,
        });
        while (await job.step());
      }
      assert.equal(interference, undefined, "the jobs proposed nothing");
    },
  };
}

test("S3: the earliest rule that matches by tags, size or date expires an object, and x-amz-expiration names it", async () => {
  const box = await openBox({ isVersioned: false });
  const midnight = (inDays: number) => new Date(Math.ceil(box.cluster.clock.wallMs() / dayMs + inDays) * dayMs);
  const sizes = "<ObjectSizeGreaterThan>2</ObjectSizeGreaterThan><ObjectSizeLessThan>4</ObjectSizeLessThan>";
  const rules = [
    rule("all", "", days(30)),
    rule("tagged", `<And>${temporary}${tag("team", "")}</And>`, days(1)),
    rule("sized", `<And><Prefix>s</Prefix>${sizes}</And>`, days(2)),
    rule("dated", "<Prefix>d</Prefix>", `<Expiration><Date>${midnight(9).toISOString()}</Date></Expiration>`),
  ];
  await box.configure(...rules);
  assert.deepEqual((await box.requestOk("GET", "/box?lifecycle")).text.match(/<Rule>.*?<\/Rule>/g), rules);
  const objects = [
    ["both", 1, "kind=tmp&team=&more=1", "tagged", 1],
    ["one", 1, "kind=tmp", "all", 30],
    ["sa", 2, "", "all", 30],
    ["sb", 3, "", "sized", 2],
    ["sc", 4, "", "all", 30],
    ["d", 3, "", "dated", 9],
  ] as const;
  for (const [key, size, tags, id, inDays] of objects) {
    await box.put(key, size, tags === "" ? {} : { "x-amz-tagging": tags });
    const { headers } = await box.requestOk("HEAD", `/box/${key}`);
    assert.equal(headers["x-amz-expiration"], `expiry-date="${midnight(inDays).toUTCString()}", rule-id="${id}"`);
  }
  await box.maintain(3);
  assert.deepEqual(await box.listing(), ["d3", "one1", "sa2", "sc4"]);
  await box.maintain(10);
  assert.deepEqual(await box.listing(), ["one1", "sa2", "sc4"]);
});

test("S3: a rule that counts versions counts noncurrent delete markers, and leaves no marker's version uncovered", async () => {
  const box = await openBox({ headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await box.configure(rule("two", "", newest(2)));
  for (const [key, first] of [["a", {}] as const, ["held", { "x-amz-object-lock-legal-hold": "ON" }] as const]) {
    await box.put(key, 1, first);
    for (const size of [2, 3]) {
      await box.requestOk("DELETE", `/box/${key}`);
      await box.put(key, size);
    }
  }
  for (const size of [1, 2, 3]) await box.put("gone", size);
  await box.requestOk("DELETE", "/box/gone");
  await box.maintain();
  const held = ["held", "held", "held1", "held2", "held3"];
  assert.deepEqual(await box.listing(), ["a", "a2", "a3", "gone", "gone2", "gone3", ...held]);
});

test("S3: a long history loses its surplus in one scan, whose commands name no more entries than the rule keeps", async () => {
  const box = await openBox();
  await box.configure(rule("one", "", newest(1)));
  for (let size = 1; size <= 70; size += 1) await box.put("a", size);
  const named = new Set<number | undefined>();
  await box.maintain(0, async (commands) => {
    for (const command of commands) if (command.type === "remove") named.add(command.newer?.length);
  });
  assert.deepEqual([await box.listing(), [...named]], [["a69", "a70"], [2]]);
});

test("S3: nothing expires if its tag, its rule or a newer version goes between the scan and the command", async () => {
  const box = await openBox();
  await box.configure(rule("files", temporary, days(1)));
  const first = await box.put("a", 1, asTemporary);
  await box.maintain(3, () => box.requestOk("DELETE", "/box/a?tagging"));
  assert.deepEqual(await box.listing(), ["a1"]);

  await box.requestOk("PUT", "/box/a?tagging", { body: tagging(temporary) });
  await box.requestOk("DELETE", "/box/a");
  const second = await box.put("a", 2);
  await box.configure(rule("versions", temporary, afterADay));
  await box.maintain(3, () => box.requestOk("DELETE", `/box/a?tagging&versionId=${first}`));
  assert.deepEqual(await box.listing(), ["a", "a1", "a2"]);

  await box.put("a", 3);
  await box.configure(rule("count", "", newest(1)));
  await box.maintain(0, () => box.configure(rule("count", "", newest(5))));
  assert.deepEqual(await box.listing(), ["a", "a1", "a2", "a3"]);

  await box.configure(rule("count", "", newest(2)));
  await box.maintain(0, () => box.requestOk("DELETE", `/box/a?versionId=${second}`));
  assert.deepEqual(await box.listing(), ["a", "a1", "a3"]);
});

test("S3: a filtered rule spares the trash, and a subfolder with its own period, also after that period is removed", async () => {
  const box = await openBox({ isVersioned: false });
  const setRules = (folder: string, change: object, context = {}) =>
    box.service.rules.set(box.cluster.grant, folder, change, context);
  await setRules("box/", { restorableMs: 30 * dayMs });
  for (const size of [1, 2]) await box.put("trashed", size, size === 1 ? asTemporary : {});
  await box.requestOk("PUT", "/box?versioning", { body: versioning("Enabled") });
  await setRules("box/own/", { removeAfterMs: 0, restorableMs: 20 * dayMs });
  await box.configure(rule("tmp", temporary, days(1) + afterADay));
  for (const size of [1, 2]) await box.put("own/a", size, asTemporary);
  await assert.rejects(setRules("box/own/", { removeAfterMs: null }), /lifecycle rule tmp would start to delete/);
  await setRules("box/own/", { restorableMs: null });
  await box.put("own/a", 3, asTemporary);
  await box.maintain(3);
  const { versions } = JSON.parse((await box.api.request("GET", "/v1/versions")).text) as VersionPage;
  assert.deepEqual(
    versions.map(({ name, size }) => `${name}${size}`),
    ["box/own/a1", "box/trashed1"],
  );
});

test("S3: filtered rules stay beside an overridden period, and the HTTP API shows them and what they assure", async () => {
  const box = await openBox();
  await box.configure(rule("mixed", "<Prefix>logs/</Prefix>", days(5) + newest(3)));
  await box.service.rules.set(box.cluster.grant, "box/logs/", { removeAfterMs: null });
  const { text } = await box.requestOk("GET", "/box?lifecycle");
  assert.deepEqual(text.match(/<Rule>.*?<\/Rule>/g), [rule("mixed", "<Prefix>logs/</Prefix>", newest(3))]);
  const { buckets } = JSON.parse((await box.api.request("GET", "/v1/rules")).text) as AllRules;
  assert.deepEqual(buckets?.at(-1), {
    folder: "box/logs/",
    filtered: [{ id: "mixed", deletes: "versions", keepsNewest: 3 }],
  });
  for (const size of [1, 2]) await box.put("logs/a", size);
  const [version] = (JSON.parse((await box.api.request("GET", "/v1/versions")).text) as VersionPage).versions;
  assert.deepEqual([version?.keptUntil, version?.whileAmongNewest], [version?.endedAt, 3]);
});

test("S3: a user who may not delete cannot put a stored version under a rule by tagging it", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /box");
  await owner("PUT /box?versioning", { body: versioning("Enabled") });
  const old = String((await owner("PUT /box/a", { body: "1" })).headers["x-amz-version-id"]);
  await owner("PUT /box/a", { body: "2" });
  await owner("PUT /box?lifecycle", { body: documentOf([rule("tmp", temporary, afterADay)]) });
  const statuses = async (body: string) => [
    (await user("PUT /box/a?tagging", { body })).status,
    (await user(`PUT /box/a?tagging&versionId=${old}`, { body })).status,
  ];
  await allow({ "box/": ["put"] });
  assert.deepEqual(await statuses(tagging(tag("kind", "other"))), [200, 200]);
  assert.deepEqual(await statuses(tagging(temporary)), [403, 403]);
  assert.equal((await user("PUT /box/new", { body: "3", headers: asTemporary })).status, 200);
  await allow({ "box/": ["put", "delete"] });
  assert.deepEqual(await statuses(tagging(temporary)), [200, 200]);
});

test("HTTP: nor can that user tag a version by copying the same bytes over it", async () => {
  const { owner, user, allow } = await openWithUser();
  await owner("PUT /box");
  await owner("PUT /box?versioning", { body: versioning("Enabled") });
  const id = String((await owner("PUT /box/a", { body: "1" })).headers["x-amz-version-id"]);
  await owner("PUT /box/tagged", { body: "1", headers: asTemporary });
  await owner("PUT /box?lifecycle", { body: documentOf([rule("tmp", temporary, afterADay)]) });
  await allow({ "box/": ["get", "put"] });
  assert.equal((await user("POST /v1/copies/box/a", { body: { from: "box/tagged" } })).status, 200);
  assert.doesNotMatch((await owner(`GET /box/a?tagging&versionId=${id}`)).text, /tmp/);
  assert.match((await owner("GET /box/a?tagging")).text, /tmp/);
});
