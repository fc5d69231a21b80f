/** Generates user policies, and the S3 requests to try under them. */
import * as fc from "fast-check";
import { s3, xml } from "../requests.ts";
import type { Request } from "../server.ts";

export const buckets = ["photos", "photos-old"] as const;
/** Each bucket has these, with a tag `colour` of this value. `ann` is the user. */
export const colours = { "ann/a.txt": "red", "ann/deep/b.jpg": "blue", "bob/a.txt": "blue", state: "red" } as const;
export type Key = keyof typeof colours;

type Texts = readonly string[];

export interface Statement {
  readonly Effect: "Allow" | "Deny";
  readonly Action?: Texts;
  readonly NotAction?: Texts;
  readonly Resource?: Texts;
  readonly NotResource?: Texts;
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, Texts>>>>;
}

export interface Attempt {
  readonly operation: keyof typeof requests;
  readonly bucket: (typeof buckets)[number];
  readonly key: Key;
  /** For a listing. */
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

interface Target extends Attempt {
  /** The bucket and the key. */
  readonly name: string;
  readonly versionId: string;
}

const tagging = xml("Tagging/TagSet/Tag", xml("Key", "colour"), xml("Value", "red"));
const retention = xml("Retention", xml("Mode", "GOVERNANCE"), xml("RetainUntilDate", "2099-01-01T00:00:00Z"));

export const requests = {
  get: ({ name }) => s3("GET", name),
  head: ({ name }) => s3("HEAD", name),
  getVersion: ({ name, versionId }) => s3("GET", `${name}?versionId=${versionId}`),
  put: ({ name }) => s3("PUT", name, {}, "bytes"),
  putTagged: ({ name }) => s3("PUT", name, { "x-amz-tagging": "colour=red" }, "bytes"),
  putHeld: ({ name }) => s3("PUT", name, { "x-amz-object-lock-legal-hold": "ON" }, "bytes"),
  copy: ({ name }) =>
    s3("PUT", name, { "x-amz-copy-source": "/photos/bob/a.txt", "x-amz-metadata-directive": "REPLACE" }),
  startUpload: ({ name }) => s3("POST", `${name}?uploads`),
  delete: ({ name }) => s3("DELETE", name),
  deleteMany: ({ bucket, key }) => s3("POST", `${bucket}?delete`, {}, xml("Delete/Object/Key", key)),
  deleteVersion: ({ name, versionId }) => s3("DELETE", `${name}?versionId=${versionId}`),
  getTags: ({ name }) => s3("GET", `${name}?tagging`),
  putTags: ({ name }) => s3("PUT", `${name}?tagging`, {}, tagging),
  deleteTags: ({ name }) => s3("DELETE", `${name}?tagging`),
  getRetention: ({ name }) => s3("GET", `${name}?retention`),
  putRetention: ({ name }) => s3("PUT", `${name}?retention`, {}, retention),
  putHold: ({ name }) => s3("PUT", `${name}?legal-hold`, {}, xml("LegalHold/Status", "ON")),
  list: ({ bucket, query = "prefix=" }) => s3("GET", `${bucket}?list-type=2&${query}`),
  listV1: ({ bucket, query = "prefix=" }) => s3("GET", `${bucket}?${query}`),
  listVersions: ({ bucket, query = "prefix=" }) => s3("GET", `${bucket}?versions&${query}`),
  listUploads: ({ bucket }) => s3("GET", `${bucket}?uploads`),
  headBucket: ({ bucket }) => s3("HEAD", bucket),
  getLocation: ({ bucket }) => s3("GET", `${bucket}?location`),
  getVersioning: ({ bucket }) => s3("GET", `${bucket}?versioning`),
  putVersioning: ({ bucket }) =>
    s3("PUT", `${bucket}?versioning`, {}, xml("VersioningConfiguration/Status", "Enabled")),
  getLifecycle: ({ bucket }) => s3("GET", `${bucket}?lifecycle`),
  getPolicy: ({ bucket }) => s3("GET", `${bucket}?policy`),
  putBucketTags: ({ bucket }) => s3("PUT", `${bucket}?tagging`, {}, tagging),
} as const satisfies Record<string, (target: Target) => Request>;

const one = fc.constantFrom;
const some = (words: string, start = "") =>
  fc.uniqueArray(one(...words.split(/\s+/).map((word) => start + word)), { minLength: 1, maxLength: 3 });
const often = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary });
const userName = "${aws:username}";

const actions = fc.oneof(
  some("* Get* Put* List* Delete* *Object *Tagging GetObject* GetBucket* ???Object", "s3:"),
  some(
    `GetObject PutObject DeleteObject ListBucket GetObjectVersion DeleteObjectVersion ListBucketVersions GetObjectTagging
    PutObjectTagging DeleteObjectTagging GetObjectRetention PutObjectRetention PutObjectLegalHold GetBucketLocation
    ListBucketMultipartUploads GetBucketVersioning PutBucketVersioning GetLifecycleConfiguration GetBucketPolicy`,
    "s3:",
  ),
);
const resources = some(
  `* photos photos/* photos* photos-old/* */ann/* photos/ann/* photos/${userName}/* photos*/${userName}/* photos/state
  photos/*.txt photos/???/a.txt photos/ann photos/*/deep/* photos-???`,
  "arn:aws:s3:::",
);

const condition = (operators: string, key: string, values: fc.Arbitrary<Texts>) =>
  fc.tuple(one(...operators.split(" ")), values).map(([operator, given]) => ({ [operator]: { [key]: given } }));
const single = (...values: Texts) => one(...values).map((value) => [value]);
const strings =
  "StringEquals StringNotEquals StringLike StringNotLike StringEqualsIgnoreCase StringNotEqualsIgnoreCase";
const comparisons = (kind: string) =>
  ["Equals", "NotEquals", "LessThan", "LessThanEquals", "GreaterThan", "GreaterThanEquals"]
    .map((each) => kind + each)
    .join(" ");

const onRequest = fc.oneof(
  condition("IpAddress NotIpAddress", "aws:SourceIp", some("127.0.0.0/8 127.0.0.1/32 192.0.2.0/24 2001:db8::/32")),
  condition("Bool", "aws:SecureTransport", single("true", "false")),
  condition(
    strings,
    "aws:Referer",
    some("https://example.com/ https://EXAMPLE.com/ https://*.com/* https://example.org/"),
  ),
  condition("Null", "aws:Referer", single("true", "false")),
  condition(strings, "aws:username", some("ann bob a* ANN")),
  condition(comparisons("Date"), "aws:CurrentTime", single("2001-01-01T00:00:00Z", "2099-01-01T00:00:00Z")),
);
const onListing = fc.oneof(
  often(3, condition(strings, "s3:prefix", some(` ann/ ann/* ${userName}/ ${userName}/* bob/* * ann/deep/`))),
  often(1, condition("StringEquals StringNotEquals", "s3:delimiter", single("/"))),
  often(1, condition(comparisons("Numeric"), "s3:max-keys", single("5", "10"))),
);

const Effect = one("Allow", "Allow", "Deny");
const conditional = (Action: fc.Arbitrary<Texts>, Condition: fc.Arbitrary<NonNullable<Statement["Condition"]>>) =>
  fc.record({ Effect, Action, Resource: some("* photos/* photos*", "arn:aws:s3:::"), Condition });
const statement: fc.Arbitrary<Statement> = fc.oneof(
  often(5, fc.record({ Effect, Action: actions, Resource: resources })),
  often(1, fc.record({ Effect, NotAction: actions, Resource: resources })),
  often(1, fc.record({ Effect, Action: actions, NotResource: resources })),
  often(3, conditional(actions, onRequest)),
  often(3, conditional(one(["s3:ListBucket"], ["s3:ListBucket", "s3:ListBucketVersions"]), onListing)),
  often(1, conditional(single("s3:GetObject"), condition(strings, "s3:ExistingObjectTag/colour", some("red blue r*")))),
  often(1, conditional(single("s3:PutObject"), condition(strings, "s3:RequestObjectTag/colour", some("red blue")))),
  often(1, conditional(single("s3:PutObject"), condition("Null", "s3:x-amz-copy-source", single("true", "false")))),
);

export const allowAll: Statement = { Effect: "Allow", Action: ["s3:*"], Resource: ["arn:aws:s3:::*"] };

/** A `Deny` shows only where something else allows. */
export const policy: fc.Arbitrary<readonly Statement[]> = fc
  .array(statement, { minLength: 1, maxLength: 3 })
  .map((statements) => (statements[0]?.Effect === "Deny" ? [allowAll, ...statements] : statements));

const operations = Object.keys(requests) as Attempt["operation"][];

export const attempt: fc.Arbitrary<Attempt> = fc.record({
  operation: one(...operations, "get", "get", "put", "list", "list", "list"),
  bucket: one(...buckets, "photos"),
  key: one(...(Object.keys(colours) as Key[])),
  query: fc
    .tuple(one("", "ann/", "ann/deep/", "bob/", "an"), one("", "&delimiter=/"), one("", "&max-keys=5", "&max-keys=20"))
    .map((parts) => `prefix=${parts.join("")}`),
  headers: one({}, { referer: "https://example.com/" }),
});
