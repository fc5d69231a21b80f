import assert from "node:assert/strict";
import { test } from "node:test";
import { admin } from "../../model/access/admin-operations.ts";
import { text } from "../../model/listings.ts";
import { http, s3, xml } from "../../model/requests.ts";
import { type Request, startNodes } from "../../model/server.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { allow, deny, documentOf } from "./statements.ts";

useCheapKeyDerivation();

/** In a path, VERSION and UPLOAD stand for the last ids that the program has received. */
type Exchange = readonly [Request, status: number];

const put = (name: string, headers = {}) => s3("PUT", name, headers, "bytes");
const lockedUntil = (day: string) => ({
  "x-amz-object-lock-mode": "GOVERNANCE",
  "x-amz-object-lock-retain-until-date": `${day}T00:00:00Z`,
});
const retain = (name: string, day: string, headers = {}) =>
  s3(
    "PUT",
    `${name}?retention&versionId=VERSION`,
    headers,
    xml("Retention", xml("Mode", "GOVERNANCE"), xml("RetainUntilDate", `${day}T00:00:00Z`)),
  );
const bypass = { "x-amz-bypass-governance-retention": "true" };
const basics = (bucket: string, folder = ""): readonly Exchange[] => [
  [s3("HEAD", `${bucket}/${folder}file`), 404],
  [put(`${bucket}/${folder}file`), 200],
  [s3("GET", `${bucket}/${folder}file`, { range: "bytes=1-2" }), 206],
  [s3("GET", `${bucket}?list-type=2&delimiter=/&prefix=${folder}`), 200],
  [s3("POST", `${bucket}/${folder}large?uploads`), 200],
  [s3("PUT", `${bucket}/${folder}large?partNumber=1&uploadId=UPLOAD`, {}, "bytes"), 200],
  [
    s3(
      "POST",
      `${bucket}/${folder}large?uploadId=UPLOAD`,
      {},
      xml("CompleteMultipartUpload/Part", xml("PartNumber", 1), xml("ETag", "4b3a6218bb3e3a7303e8a171a60fcf92")),
    ),
    200,
  ],
  [s3("DELETE", `${bucket}/${folder}file`), 204],
];

/** The statements that each manual asks for, and what the program then sends. Each has a bucket of its own name. */
const programs: Readonly<Record<string, readonly [readonly object[], readonly Exchange[]]>> = {
  terraform: [
    [
      allow("ListBucket", "terraform", { StringEquals: { "s3:prefix": "site/state" } }),
      allow("GetObject PutObject", "terraform/site/state"),
      allow("GetObject PutObject DeleteObject", "terraform/site/state.tflock"),
      {
        Effect: "Allow",
        Action: ["dynamodb:DescribeTable", "dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:DeleteItem"],
        Resource: "arn:aws:dynamodb:*:*:table/locks",
      },
    ],
    [
      [s3("GET", "terraform?list-type=2&prefix=site/state"), 200],
      [put("terraform/site/state.tflock", { "if-none-match": "*" }), 200],
      [put("terraform/site/state.tflock", { "if-none-match": "*" }), 412],
      [s3("HEAD", "terraform/site/state"), 404],
      [put("terraform/site/state"), 200],
      [put("terraform/site/state"), 200],
      [s3("GET", "terraform/site/state"), 200],
      [s3("GET", "terraform/site/state.tflock"), 200],
      [s3("DELETE", "terraform/site/state.tflock"), 204],
      [s3("DELETE", "terraform/site/state"), 403],
      [put("terraform/site/state2"), 403],
    ],
  ],
  kopia: [
    [allow("*", "kopia kopia/*"), deny("DeleteBucket DeleteBucketPolicy DeleteBucketWebsite DeleteObjectVersion", "*")],
    [
      ...basics("kopia"),
      [put("kopia/unlocked"), 200],
      [s3("DELETE", "kopia/unlocked?versionId=VERSION"), 403],
      [put("kopia/pack", lockedUntil("2030-02-01")), 200],
      [retain("kopia/pack", "2030-03-01"), 200],
      [s3("GET", "kopia?versions"), 200],
      [s3("DELETE", "kopia"), 403],
    ],
  ],
  veeam: [
    [
      allow(
        `ListBucket ListBucketVersions GetBucketLocation GetBucketVersioning GetBucketObjectLockConfiguration GetObject
        GetObjectVersion GetObjectRetention GetObjectLegalHold PutObject PutObjectRetention PutObjectLegalHold
        DeleteObject DeleteObjectVersion`,
        "veeam/* veeam",
      ),
      { Effect: "Allow", Action: ["s3:ListAllMyBuckets", "s3:HeadBucket"], Resource: "*" },
    ],
    [
      ...["", "veeam?location", "veeam?versioning", "veeam?object-lock", "veeam?versions"].map(
        (path): Exchange => [s3("GET", path), 200],
      ),
      [s3("HEAD", "veeam"), 200],
      ...basics("veeam"),
      [put("veeam/expired"), 200],
      [s3("DELETE", "veeam/expired?versionId=VERSION"), 204],
      [put("veeam/block", lockedUntil("2030-02-01")), 200],
      [retain("veeam/block", "2030-03-01"), 200],
      [s3("GET", "veeam/block?retention&versionId=VERSION"), 200],
      [s3("GET", "veeam/block?versionId=VERSION"), 200],
      [retain("veeam/block", "2030-01-02", bypass), 403],
      [s3("DELETE", "veeam/block?versionId=VERSION", bypass), 403],
      [s3("GET", "kopia?list-type=2"), 403],
    ],
  ],
  velero: [
    [
      { Effect: "Allow", Action: ["ec2:DescribeVolumes", "ec2:CreateSnapshot", "ec2:DeleteSnapshot"], Resource: "*" },
      allow(
        "GetObject DeleteObject PutObject PutObjectTagging AbortMultipartUpload ListMultipartUploadParts",
        "velero/*",
      ),
      allow("ListBucket", "velero"),
    ],
    [
      ...basics("velero", "backups/"),
      [s3("POST", "velero/tagged?uploads", { "x-amz-tagging": "cluster=one" }), 200],
      [s3("GET", "velero/tagged?uploadId=UPLOAD"), 200],
      [s3("DELETE", "velero/tagged?uploadId=UPLOAD"), 204],
      [s3("GET", "kopia/pack"), 403],
    ],
  ],
  loki: [[allow("ListBucket PutObject GetObject DeleteObject", "loki loki/*")], basics("loki", "index/")],
  restic: [
    [allow("DeleteObject GetObject PutObject", "restic/*"), allow("ListBucket GetBucketLocation", "restic")],
    [[s3("GET", "restic?location"), 200], [s3("HEAD", "restic"), 200], ...basics("restic", "locks/")],
  ],
};

test("Policies: those that programs ask for are accepted, allow what the programs send, and no more", async (t) => {
  const nodes = await startNodes();
  t.after(() => nodes.close());
  for (const [name, [statements, exchanges]] of Object.entries(programs)) {
    const user = { clientId: name, secret: `the password of ${name}` };
    const isLocked = name === "kopia" || name === "veeam";
    for (const request of [
      s3("PUT", name, isLocked ? { "x-amz-bucket-object-lock-enabled": "true" } : {}),
      admin("PUT", `add-canned-policy?name=${name}`, documentOf(...statements)),
      http("POST", "users", { name, password: user.secret, rights: [] }),
      http("PATCH", `users/${name}`, { policies: [name] }),
    ]) {
      const response = await nodes.send(request);
      assert.ok(response.status < 300, `${request.path}: ${response.text}`);
    }
    let [version, upload] = ["", ""];
    for (const [request, status] of exchanges) {
      const path = request.path.replace("VERSION", version).replace("UPLOAD", upload);
      const response = await nodes.sendAs({ ...request, path }, user);
      assert.equal(response.status, status, `${request.method} ${request.path}: ${response.text}`);
      version = String(response.headers["x-amz-version-id"] ?? version);
      upload = text(response.text, "UploadId") ?? upload;
    }
  }
});
