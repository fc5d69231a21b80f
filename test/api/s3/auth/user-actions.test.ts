/** For each kind of request through either API: the actions that it needs, and that no other action stands in for them. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Action, actions } from "../../../../node/catalog/model/rights.ts";
import { documents, publicRead, versioning } from "../support/buckets.ts";
import { openWithUser, type SendOptions } from "../support/users.ts";

const { cluster, owner, user, allow } = await openWithUser();
const until = new Date(cluster.clock.wallMs() + 86_400_000).toISOString();
const retention = `<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>${until}</RetainUntilDate></Retention>`;
const locking = { "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until };
const defaultRetention =
  "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
const ownership = "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>";
const bypass = { "x-amz-bypass-governance-retention": "true" };
const from = (source: string) => ({ "x-amz-copy-source": source });
const policy = JSON.stringify({
  Statement: [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::BUCKET/*" }],
});

/**
 * `BUCKET` has object lock, and the file `a` with an earlier version: `OLD_ID` in S3, `OLD_NUMBER` in the HTTP API.
 * `LOCKED_ID` is a retained version of `locked`. `PAST` is a time before `a` was replaced.
 */
const requests: readonly (readonly [needs: readonly Action[], line: string, options?: SendOptions])[] = [
  [["get"], "GET /BUCKET/a", { headers: { range: "bytes=0-1" } }],
  [["get"], "HEAD /BUCKET/a"],
  [["get"], "GET /BUCKET/a?versionId=OLD_ID"],
  [["get"], "GET /BUCKET/a?attributes", { headers: { "x-amz-object-attributes": "ETag" } }],
  [["get"], "GET /BUCKET/a?tagging"],
  [["get"], "GET /BUCKET/a?acl"],
  [["get"], "GET /v1/files/BUCKET/a"],
  [["get"], "GET /v1/files/BUCKET/a?version=OLD_NUMBER"],
  [["get"], "GET /v1/records/BUCKET/a"],
  [["get"], "POST /v1/archive/selection", { body: { names: ["BUCKET/a"] } }],
  [["list", "get"], "GET /v1/archive?prefix=BUCKET/"],
  [["list"], "GET /BUCKET?list-type=2&delimiter=%2F"],
  [["list"], "GET /BUCKET?versions"],
  [["list"], "GET /v1/records?prefix=BUCKET/"],
  [["list"], "GET /v1/records?prefix=BUCKET/&search=a"],
  [["list"], "GET /v1/usage?prefix=BUCKET/"],
  [["list"], "GET /v1/versions?prefix=BUCKET/"],
  [["list"], "GET /v1/versions/BUCKET/a"],
  [["list"], "GET /v1/past?prefix=BUCKET/&at=PAST"],
  [["add"], "PUT /BUCKET/new", { body: "bytes" }],
  [["add"], "POST /BUCKET/new?uploads"],
  [["add"], "PUT /v1/files/BUCKET/new", { body: "bytes" }],
  [["add", "lock"], "PUT /BUCKET/new", { body: "bytes", headers: locking }],
  [["add", "lock"], "POST /BUCKET/new?uploads", { headers: locking }],
  [["add", "configure"], "PUT /BUCKET/new", { body: "bytes", headers: publicRead }],
  [["add", "get"], "PUT /BUCKET/new", { headers: from("/BUCKET/a") }],
  [["add", "get"], "POST /v1/copies/BUCKET/new", { body: { from: "BUCKET/a" } }],
  [["add", "get", "delete"], "PATCH /v1/records/BUCKET/a", { body: { name: "BUCKET/new" } }],
  [["put", "get", "delete"], "PATCH /v1/records/BUCKET/a", { body: { name: "BUCKET/locked" } }],
  [["put"], "PUT /BUCKET/a", { body: "bytes" }],
  [["put"], "POST /BUCKET/a?uploads"],
  [["put"], "PUT /v1/files/BUCKET/a", { body: "bytes" }],
  [["put"], "PUT /BUCKET/a?tagging", { body: documents.tagging }],
  [["put"], "DELETE /BUCKET/a?tagging&versionId=OLD_ID"],
  [["put", "get"], "PUT /BUCKET/a", { headers: { ...from("/BUCKET/a"), "x-amz-metadata-directive": "REPLACE" } }],
  [["put", "get"], "PATCH /v1/records/BUCKET/a", { body: { description: "edited" } }],
  [
    ["put", "get"],
    "POST /v1/versions/BUCKET/a",
    { body: '{"version":OLD_NUMBER}', headers: { "content-type": "application/json" } },
  ],
  [["put", "get", "list", "delete"], "POST /v1/reverts", { body: { prefix: "BUCKET/", to: "PAST" } }],
  [["delete"], "DELETE /BUCKET/a"],
  [["delete"], "DELETE /BUCKET/a?versionId=OLD_ID"],
  [["delete"], "POST /BUCKET?delete", { body: "<Delete><Object><Key>a</Key></Object></Delete>" }],
  [["delete"], "DELETE /v1/files/BUCKET/a"],
  [["delete"], "DELETE /v1/versions/BUCKET/a"],
  [["delete", "list"], "POST /v1/purges", { body: { prefix: "BUCKET/" } }],
  [["delete", "lock"], "DELETE /BUCKET/locked?versionId=LOCKED_ID", { headers: bypass }],
  [["lock"], "PUT /BUCKET/a?retention", { body: retention }],
  [["lock"], "PUT /BUCKET/a?legal-hold", { body: "<LegalHold><Status>ON</Status></LegalHold>" }],
  [["bucket"], "PUT /BUCKET?tagging", { body: documents.tagging }],
  [["bucket"], "PUT /BUCKET?cors", { body: documents.cors }],
  [["configure"], "PUT /BUCKET?versioning", { body: versioning("Enabled") }],
  [["configure"], "PUT /BUCKET?lifecycle", { body: documents.lifecycle }],
  [["configure"], "PUT /BUCKET?policy", { body: policy }],
  [["configure"], "PUT /BUCKET?acl", { headers: publicRead }],
  [["configure"], "PATCH /v1/rules", { body: { folder: "BUCKET/sub/", deleteAfterDays: 9 } }],
  [["configure", "list"], "PATCH /v1/rules?dryRun=true", { body: { folder: "BUCKET/sub/", deleteAfterDays: 9 } }],
  [["configure", "lock"], "PUT /BUCKET?object-lock", { body: defaultRetention }],
  [
    ["configure", "lock"],
    "PATCH /v1/rules",
    { body: { folder: "BUCKET/", lock: { retention: { mode: "governance", days: 1 } } } },
  ],
  [
    ["bucket", "configure"],
    "PUT /BUCKET?publicAccessBlock",
    {
      body: "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>",
    },
  ],
  [["bucket", "configure"], "PUT /BUCKET?ownershipControls", { body: ownership }],
  [["configure"], "PUT /v1/public-folders/BUCKET/", { body: {} }],
];

async function fillBucket(bucket: string): Promise<Readonly<Record<string, string>>> {
  await owner(`PUT /${bucket}`, { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const locked = await owner(`PUT /${bucket}/locked`, { body: "locked", headers: locking });
  const old = await owner(`PUT /${bucket}/a`, { body: "old" });
  const { version } = JSON.parse((await owner(`GET /v1/records/${bucket}/a`)).text) as { version: number };
  const past = new Date(cluster.clock.wallMs()).toISOString();
  cluster.clock.advance(1000);
  await owner(`PUT /${bucket}/a`, { body: "current" });
  return {
    BUCKET: bucket,
    OLD_ID: String(old.headers["x-amz-version-id"]),
    OLD_NUMBER: String(version),
    LOCKED_ID: String(locked.headers["x-amz-version-id"]),
    PAST: past,
  };
}

for (const [at, [needs, ...template]] of requests.entries())
  test(`A user needs ${needs.join(", ")} for ${template[0]}`, async () => {
    const bucket = `bucket-${at}`;
    const values = await fillBucket(bucket);
    const filled = JSON.stringify(template).replaceAll(
      /BUCKET|OLD_\w+|LOCKED_ID|PAST/g,
      (name) => values[name] ?? name,
    );
    const [line, options] = JSON.parse(filled) as typeof template;
    const versions = async () => (await owner(`GET /${bucket}?versions&metadata=true`)).text;
    const before = await versions();
    for (const missing of needs) {
      const others = actions.filter((action) => action !== missing && !(missing === "add" && action === "put"));
      await allow({ [`${bucket}/`]: others, "elsewhere/": actions });
      const { status, text } = await user(line, options);
      // Without `put`, a key is refused for the name that exists. DeleteObjects reports each object in its body.
      const isRefused = status === 403 || (missing === "put" && status === 412) || text.includes("AccessDenied");
      assert.ok(isRefused, `without ${missing}: ${status} ${text}`);
    }
    await allow({});
    assert.doesNotMatch((await user(line, options)).text, /current|"locked"|<Key>a<|\/a"/);
    assert.equal(await versions(), before);
    // Only a right that can also change files reaches earlier versions.
    const readsHistory = /^GET .*(version|past)/.test(line);
    await allow({ [`${bucket}/`]: readsHistory ? [...needs, "delete"] : needs });
    const { status, text } = await user(line, options);
    assert.ok(status < 300 && !text.includes("<Error>"), `${status} ${text}`);
  });
