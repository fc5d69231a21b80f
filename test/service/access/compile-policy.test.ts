import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { type Action, allows, maxRights, type Rights } from "../../../node/catalog/model/rights.ts";
import { compilePolicy } from "../../../node/service/access/compile-policy.ts";

interface Statement {
  readonly Effect: string;
  readonly Action: readonly string[];
  readonly Resource: readonly string[];
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
}

const arn = "arn:aws:s3:::";

function allow(actions: string, resources: string, Condition?: Statement["Condition"]): Statement {
  const Action = actions.split(" ").map((name) => (name.includes(":") ? name : `s3:${name}`));
  const Resource = resources.split(" ").map((path) => arn + path);
  return { Effect: "Allow", Action, Resource, ...(Condition && { Condition }) };
}

const like = (...prefixes: string[]) => ({ StringLike: { "s3:prefix": prefixes } });
const oneLevel = (...prefixes: string[]) => ({ StringEquals: { "s3:prefix": prefixes, "s3:delimiter": ["/"] } });
const compile = (...Statement: readonly object[]) => compilePolicy({ Version: "2012-10-17", Statement });
const everything = "list get add put delete lock bucket configure";

test("Policies: the usual ones compile to the rights that they name", () => {
  const cases: readonly (readonly [readonly object[], Readonly<Record<string, string>>])[] = [
    [[allow("ListBucket PutObject GetObject DeleteObject", "loki loki/*")], { "loki/": "list get add put delete" }],
    [
      [
        allow(
          "GetObject DeleteObject PutObject PutObjectTagging AbortMultipartUpload ListMultipartUploadParts",
          "b/v/*",
        ),
        allow("ListBucket GetBucketLocation ListBucketMultipartUploads", "b"),
      ],
      { "b/": "list", "b/v/": "get add put delete" },
    ],
    [[allow("*", "b/*")], { "b/": everything }],
    [[allow("*", "b/p/*")], { "b/p/": "get add put delete lock" }],
    [[{ Effect: "Allow", Action: "*", Resource: "*" }], { "": everything }],
    [[allow("Get* List*", "b b/*"), allow("ListAllMyBuckets", "*")], { "b/": "list get" }],
    [[allow("*Object", "b/*")], { "b/": "get add put delete" }],
    [
      [
        allow("AbortMultipartUpload GetObject DeleteObject PutObject ListMultipartUploadParts", "example*/*"),
        allow("CreateBucket DeleteBucket GetBucketLocation ListBucket ListBucketMultipartUploads", "example*"),
      ],
      { example: "list get add put delete bucket" },
    ],
    [[allow("CreateBucket PutObject", "b b/*")], { "b/": "add put" }],
    [[allow("GetObject", "b/p b/p/ b/p*")], { "b/p": "get" }],
    [[allow("ListBucket", "b", like("p/*", "q/"))], { "b/p/": "list", "b/q/": "list" }],
    [
      [
        allow("ListAllMyBuckets GetBucketLocation", "*"),
        allow("ListBucket", "b", oneLevel("", "home/")),
        allow("ListBucket", "b", like("home/ana/*")),
        allow("*", "b/home/ana/*"),
      ],
      { "b/home/ana/": "list get add put delete lock" },
    ],
  ];
  for (const [statements, expected] of cases) {
    const rights = compile(...statements).map(({ prefix, actions }) => [prefix, actions.join(" ")]);
    assert.deepEqual(Object.fromEntries(rights), expected, JSON.stringify(statements));
  }
});

test("Policies: what rights cannot say is refused with its statement, its element and a way out", () => {
  const read = allow("GetObject", "b/*");
  const many = Array.from({ length: maxRights }, (_, index) => `${index}/`);
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ ...read, Effect: "Deny" }, /Deny is not supported\. Do not just remove it.*Narrow each Allow/],
    [{ ...read, Effect: "allow" }, /Effect: must be "Allow"/],
    [{ ...read, NotAction: "s3:PutObject" }, /NotAction is not supported\. List the allowed actions/],
    [{ ...read, NotResource: `${arn}b/p/*` }, /NotResource is not supported\. List the allowed buckets/],
    [{ ...read, Principal: "*" }, /Principal is not supported/],
    [{ ...read, Conditions: {} }, /must not contain "Conditions"/],
    [{ ...read, Action: [] }, /Action: must not be empty/],
    [{ ...read, Resource: undefined }, /Resource is missing/],
    [{ ...read, Resource: "b/*" }, /Start it with arn:aws:s3:::/],
    [{ Effect: "Allow", Action: "admin:*" }, /Action admin:\* is not supported.*root key/],
    [allow("kms:Status", "*"), /Action kms:Status is not supported/],
    [allow("getobject", "b/*"), /s3:getobject is unknown\. Write s3:GetObject/],
    [allow("PutObjectAcl", "b/*"), /s3:PutObjectAcl is unknown/],
    [allow("GetObject", `b/\${aws:username}/*`), /has a variable\. Write the name itself/],
    [allow("ListBucket", "b", like(`\${aws:username}/*`)), /s3:prefix .* has a variable/],
    [allow("GetObject", "b/*/public/*"), /wildcard other than a final \*/],
    [allow("GetObject", "b/?"), /wildcard other than a final \*/],
    [allow("GetObject", "/*"), /names no bucket/],
    [allow("GetObject", "all-files/*"), /virtual bucket/],
    [allow("GetObject", "\u0001*"), /no control characters/],
    [allow("PutObject", "b/state"), /single object.*Write arn:aws:s3:::b\/state\*/],
    [allow("PutObjectRetention", "b/*"), /together with s3:PutObjectLegalHold and s3:BypassGovernanceRetention/],
    [allow("PutBucketVersioning", "b"), /together with s3:PutLifecycleConfiguration.*on arn:aws:s3:::b\/\*/],
    [allow("DeleteObjectVersion", "b/*"), /together with s3:DeleteObject\./],
    [allow("PutObjectTagging", "b/*"), /together with s3:PutObject\./],
    [allow("ListBucket GetLifecycleConfiguration", "b"), /GetLifecycleConfiguration can be allowed only together/],
    [allow("GetBucketTagging", "b"), /together with s3:ListBucket/],
    [allow("CreateBucket", "b"), /together with s3:DeleteBucket \(or s3:PutObject\)/],
    [allow("GetObject", "b/*", { IpAddress: { "aws:SourceIp": ["10.0.0.0/8"] } }), /Condition IpAddress aws:SourceIp/],
    [allow("ListBucket", "b", { StringNotLike: { "s3:prefix": ["p/*"] } }), /Condition StringNotLike s3:prefix/],
    [allow("ListBucket", "b", { ...like("p*"), ...oneLevel("q/") }), /Condition StringEquals s3:prefix/],
    [allow("ListBucket GetObject", "b/*", like("p/*")), /s3:prefix does not apply to the Action s3:GetObject/],
    [allow("ListBucket", "b*", like("p/*")), /Name each bucket/],
    [allow("ListBucket", "b", oneLevel("p/")), /only one level of "p\/"/],
    [allow("ListBucket", "b c", like(...many)), /at most 100 prefixes/],
    [allow("ListBucket", "b".repeat(100), like(...many.slice(10))), /of 8192 bytes together/],
    [allow("*", "b"), /LockConfiguration locks files.*s3:PutObjectRetention.*on arn:aws:s3:::b\/\*/],
  ];
  for (const [statement, reason] of cases) {
    const run = () => compile(allow("GetObject", "other/*"), { Sid: "Second", ...statement });
    assert.throws(run, { code: "invalid-body", message: /^statement 2 \(Second\): / }, JSON.stringify(statement));
    assert.throws(run, { message: reason });
  }
  for (const document of [
    null,
    [],
    {},
    { Statement: [] },
    { Statement: read, Version: "1" },
    { Statement: read, X: 1 },
  ])
    assert.throws(() => compilePolicy(document), { code: "invalid-body", message: /^the policy: / });
});

// An evaluator of the document itself, written from how MinIO answers requests. It shares nothing with the compiler.

function matches(pattern: string, text: string): boolean {
  return new RegExp(`^${pattern.replaceAll("*", ".*").replaceAll("?", ".")}$`).test(text);
}

/** `target` is `bucket/key`, or `bucket/` for the bucket. `prefix` is that of a listing. */
function permits(statements: readonly Statement[], action: string, target: string, prefix?: string): boolean {
  const meets = ([operator, keys]: [string, Readonly<Record<string, readonly string[]>>]) =>
    prefix !== undefined &&
    keys["s3:prefix"]?.some((value) => (operator === "StringLike" ? matches(value, prefix) : value === prefix));
  return statements.some(
    ({ Action, Resource, Condition = {} }) =>
      Action.some((pattern) => matches(pattern, `s3:${action}`)) &&
      Resource.some((pattern) => matches(pattern, arn + target) || `${pattern}/` === arn + target) &&
      Object.entries(Condition).every(meets),
  );
}

const locks = ["PutObjectRetention", "PutObjectLegalHold", "BypassGovernanceRetention"];
const settings = [
  "PutBucketVersioning",
  "PutLifecycleConfiguration",
  "PutBucketObjectLockConfiguration",
  "PutBucketPolicy",
  "DeleteBucketPolicy",
];

function checkName(statements: readonly Statement[], rights: Rights, bucket: string, key: string): void {
  const name = bucket + key;
  const onObject = (action: string) => permits(statements, action, name);
  const onBucket = (action: string) => permits(statements, action, bucket);
  const prefixes = Array.from({ length: key.length + 1 }, (_, length) => key.slice(0, length));
  const lists = (action: string) => prefixes.some((prefix) => permits(statements, action, bucket, prefix));
  const expect = (right: Action, target: string, ...answers: readonly boolean[]) => {
    for (const answer of answers) assert.equal(allows(rights, right, target), answer, `${right} on ${target}`);
  };
  expect("list", name, lists("ListBucket") || lists("ListBucketVersions"));
  expect("get", name, onObject("GetObject") || onObject("GetObjectVersion"));
  expect("put", name, onObject("PutObject"));
  expect("delete", name, onObject("DeleteObject"));
  expect("lock", name, ...locks.map(onObject));
  expect("bucket", bucket, onBucket("DeleteBucket"));
  expect("configure", name, ...settings.map(onBucket));
  if (onBucket("PutBucketObjectLockConfiguration")) expect("lock", bucket, true);
  if (onObject("GetObjectTagging")) expect("get", name, true);
  if (onObject("PutObjectTagging") || onObject("AbortMultipartUpload")) expect("put", name, true);
  if (onBucket("CreateBucket")) assert.ok(allows(rights, "bucket", bucket) || allows(rights, "add", bucket));
}

test("Policies: the rights of any policy that compiles allow exactly what its statements allow", () => {
  const words = (text: string) => fc.constantFrom(...text.split(" "));
  const some = (each: fc.Arbitrary<string>) =>
    fc.array(each, { minLength: 1, maxLength: 3 }).map((all) => all.join(" "));
  const actions = fc.oneof(
    {
      weight: 6,
      arbitrary: words("* Get* List* *Object GetObject GetObjectVersion PutObject DeleteObject ListBucket"),
    },
    { weight: 1, arbitrary: words("Put* Delete* CreateBucket DeleteBucket PutObjectTagging GetObjectTagging") },
    { weight: 1, arbitrary: fc.constantFrom(locks.join(" "), settings.join(" "), ...locks, ...settings) },
  );
  const resources = words("* */* a a/ a/* a* a*/* ab ab/* b/* a/p* a/p/* a/p/q/* ab/p/** a/p a/*/q a?/*");
  const condition = fc
    .tuple(words("StringLike StringEquals"), some(words(" * p p* p/ p/* p/q/*")))
    .map(([operator, values]) => ({ [operator]: { "s3:prefix": values.split(" ") } }));
  const statement = fc.oneof(
    { weight: 3, arbitrary: fc.tuple(some(actions), some(resources)).map((parts) => allow(...parts)) },
    {
      weight: 1,
      arbitrary: fc.tuple(words("ListBucket List* *"), some(resources), condition).map((parts) => allow(...parts)),
    },
  );
  let compiledCount = 0;
  const property = fc.property(fc.array(statement, { minLength: 1, maxLength: 3 }), (statements) => {
    let rights: Rights;
    try {
      rights = compile(...statements);
    } catch (error) {
      return hasCode(error, "invalid-body");
    }
    compiledCount += 1;
    for (const bucket of ["a/", "ab/", "b/", "c/"])
      for (const key of ["x", "p", "px", "p/x", "p/q/x", "*x"]) checkName(statements, rights, bucket, key);
    return true;
  });
  fc.assert(property, { numRuns: 400 });
  assert.ok(compiledCount > 100, `only ${compiledCount} policies compiled`);
});
