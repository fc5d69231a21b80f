import assert from "node:assert/strict";
import { test } from "node:test";
import { admin } from "../../model/access/admin-operations.ts";
import { text } from "../../model/listings.ts";
import { http, iso, s3, xml } from "../../model/requests.ts";
import { type Request, startNodes } from "../../model/server.ts";
import { allow, deny, documentOf } from "./statements.ts";

/** A file with an old version and a current one, alone in its folder, and an upload in parts to `${name}-copy`. */
interface Scene {
  readonly folder: string;
  readonly name: string;
  readonly versionId: string;
  readonly version: number;
  readonly past: string;
  readonly part: string;
}

const source = (name: string, versionId?: string) => ({
  "x-amz-copy-source": `/${name}${versionId === undefined ? "" : `?versionId=${versionId}`}`,
});
const tags = xml("Tagging/TagSet/Tag", xml("Key", "colour"), xml("Value", "red"));
const until = "2031-01-01T00:00:00Z";
const lock = { "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until };

/** Each `Deny`, and the ways to do what it is about. The access model covers those that take a whole right away. */
const cases: readonly (readonly [object, ...((scene: Scene) => Request)[]])[] = [
  [
    deny("GetObjectVersion", "*"),
    ({ name, versionId }) => s3("GET", `${name}?versionId=${versionId}`),
    ({ name, versionId }) =>
      s3("GET", `${name}?attributes&versionId=${versionId}`, { "x-amz-object-attributes": "ETag" }),
    ({ name, versionId }) => s3("PUT", `${name}-copy`, source(name, versionId)),
    ({ name, versionId, part }) => s3("PUT", part, source(name, versionId)),
    ({ name, version }) => http("GET", `files/${name}?version=${version}`),
    ({ name, version }) => http("POST", `versions/${name}`, { version }),
    ({ name, version }) => http("POST", `versions/${name}-copy`, { version, from: name }),
    ({ folder, past }) => http("POST", "reverts", { prefix: folder, to: past }),
  ],
  [
    deny("DeleteObjectVersion", "*"),
    ({ name, versionId }) => s3("DELETE", `${name}?versionId=${versionId}`),
    ({ name, versionId }) =>
      s3(
        "POST",
        "bucket?delete",
        {},
        xml("Delete/Object", xml("Key", name.slice("bucket/".length)), xml("VersionId", versionId)),
      ),
    ({ name, version }) => http("DELETE", `versions/${name}?version=${version}`),
    ({ name }) => http("DELETE", `versions/${name}`),
    ({ folder }) => http("POST", "purges", { prefix: folder }),
    ({ name }) => http("PATCH", `records/${name}`, { contentType: "text/html" }),
  ],
  [
    deny("ListBucketVersions", "*"),
    () => s3("GET", "bucket?versions"),
    () => s3("GET", "all-files?versions"),
    ({ folder }) => http("GET", `versions?prefix=${folder}`),
    ({ folder, past }) => http("GET", `past?prefix=${folder}&at=${past}`),
  ],
  [
    deny("PutObject*", "*", { StringEquals: { "s3:x-amz-acl": "public-read" } }),
    ({ name }) => s3("PUT", name, { "x-amz-acl": "public-read" }, "bytes"),
    ({ name }) => s3("POST", `${name}?uploads`, { "x-amz-acl": "public-read" }),
    ({ name }) => s3("PUT", `${name}?acl`, { "x-amz-acl": "public-read" }),
  ],
  [
    deny("PutObject", "*", { StringLike: { "s3:x-amz-copy-source": "*bucket/*" } }),
    ({ name }) => s3("PUT", `${name}-copy`, source(name)),
    ({ name, part }) => s3("PUT", part, source(name)),
  ],
  [
    deny("PutObjectRetention", "*", { NumericGreaterThan: { "s3:object-lock-remaining-retention-days": 10 } }),
    ({ name }) => s3("PUT", name, lock, "bytes"),
    ({ name }) => s3("POST", `${name}?uploads`, lock),
    ({ name }) => s3("PUT", `${name}-copy`, { ...source(name), ...lock }),
    ({ name }) =>
      s3("PUT", `${name}?retention`, {}, xml("Retention", xml("Mode", "GOVERNANCE"), xml("RetainUntilDate", until))),
  ],
  [
    deny("PutObject*", "*", { StringEquals: { "s3:RequestObjectTag/colour": "red" } }),
    ({ name }) => s3("PUT", name, { "x-amz-tagging": "colour=red" }, "bytes"),
    ({ name }) => s3("POST", `${name}?uploads`, { "x-amz-tagging": "colour=red" }),
    ({ name }) => s3("PUT", `${name}?tagging`, {}, tags),
    ({ name, versionId }) => s3("PUT", `${name}?tagging&versionId=${versionId}`, {}, tags),
  ],
  [
    deny("GetObject*", "*", { StringEquals: { "s3:ExistingObjectTag/age": "old" } }),
    ({ name, versionId }) => s3("GET", `${name}?versionId=${versionId}`),
    ({ name, versionId }) => s3("PUT", `${name}-copy`, source(name, versionId)),
    ({ name, version }) => http("GET", `files/${name}?version=${version}`),
  ],
];

test("Policies: a Deny of one action, or under a condition, holds for each way to do what it names", async (t) => {
  const nodes = await startNodes();
  t.after(() => nodes.close());
  const call = async (request: Request, as = nodes.owner) => {
    const response = await nodes.sendAs(request, as);
    assert.ok(response.status < 300, `${request.method} ${request.path}: ${response.text}`);
    return response;
  };
  const ann = { clientId: "ann", secret: "the password of ann" };
  const setPolicy = (...denials: readonly object[]) =>
    call(admin("PUT", "add-canned-policy?name=limits", documentOf(allow("*", "*"), ...denials)));
  await call(s3("PUT", "bucket", { "x-amz-bucket-object-lock-enabled": "true" }));
  await setPolicy();
  await call(http("POST", "users", { name: "ann", password: ann.secret, rights: [] }));
  await call(http("PATCH", "users/ann", { policies: ["limits"] }));

  const setScene = async (folder: string): Promise<Scene> => {
    const name = `${folder}file`;
    const { headers } = await call(s3("PUT", name, { "x-amz-tagging": "age=old" }, "old bytes"));
    const { version } = JSON.parse((await call(http("GET", `records/${name}`))).text) as { version: number };
    const past = iso(nodes.advance(2000) - 1000);
    await call(s3("PUT", name, {}, "new bytes"));
    const uploadId = text((await call(s3("POST", `${name}-copy?uploads`), ann)).text, "UploadId");
    const part = `${name}-copy?partNumber=1&uploadId=${uploadId}`;
    return { folder, name, versionId: String(headers["x-amz-version-id"]), version, past, part };
  };
  const accepted: string[] = [];
  for (const [row, [denial, ...ways]] of cases.entries()) {
    const requests: Request[] = [];
    for (const [at, way] of ways.entries()) requests.push(way(await setScene(`bucket/${row}-${at}/`)));
    await setPolicy(denial);
    const refused: Request[] = [];
    for (const request of requests) {
      const { status, text: body } = await nodes.sendAs(request, ann);
      if (status === 403 || body.includes("<Code>AccessDenied<")) refused.push(request);
      else accepted.push(`${status} for ${request.method} ${request.path} under ${JSON.stringify(denial)}`);
    }
    // Nothing but the Deny was in the way.
    await setPolicy();
    for (const request of refused) await call(request, ann);
  }
  assert.deepEqual(accepted, []);
});
