import assert from "node:assert/strict";
import { test } from "node:test";
import { maxPolicyBytes } from "../../../node/catalog/model/limits.ts";
import { publicPartOf, readBucketPolicy } from "../../../node/service/policy/bucket-policy.ts";
import { parsePolicy } from "../../../node/service/policy/parse-policy.ts";
import { isSameDocument } from "../../../node/service/policy/same-document.ts";
import { storedPolicy } from "../../../node/service/policy/stored-policy.ts";
import { allow, arn, deny, documentOf } from "./statements.ts";

const read = allow("GetObject", "b/*");
const when = (Condition: object) => ({ ...read, Condition });
const like = (...prefixes: readonly string[]) => ({ StringLike: { "s3:prefix": prefixes } });

function assertRefusals(
  parse: (document: object) => unknown,
  first: object,
  cases: readonly (readonly [object, RegExp])[],
): void {
  for (const [statement, reason] of cases) {
    const run = () => parse(documentOf(first, { Sid: "Second", ...statement }));
    assert.throws(run, { code: "invalid-body", message: /^statement 2 \(Second\)/ }, JSON.stringify(statement));
    assert.throws(run, { message: reason });
  }
}

test("Policies: anything unknown is refused with its statement and its element", () => {
  assertRefusals((document) => parsePolicy(document, "user"), read, [
    [{ ...read, Effect: "allow" }, /Effect: must be/],
    [{ ...read, Principal: { AWS: "ana" } }, /Principal can only be "\*"/],
    [{ ...read, NotPrincipal: "*" }, /"NotPrincipal"/],
    [{ ...read, Conditions: {} }, /"Conditions"/],
    [{ ...read, Action: [] }, /Action: must not be empty/],
    [{ ...read, Action: undefined }, /Action is missing/],
    [{ ...read, NotAction: "s3:PutObject" }, /both Action and NotAction/],
    [allow("admin:*", "*"), /Action admin:\* is not supported/],
    [deny("admin:*", "*"), /Write admin:Prometheus and admin:CreateServiceAccount in its place. Do not just remove/],
    [deny("admin:create*", "*"), /Write admin:CreateServiceAccount in its place/],
    [deny("sts:AssumeRole", "*"), /deposito cannot deny it/],
    [allow("GetObjects", "b/*"), /Action s3:GetObjects is unknown/],
    [{ ...read, Action: undefined, NotAction: "s3:Teleport*" }, /s3:Teleport\* is unknown/],
    [{ ...read, Resource: undefined }, /Resource is missing/],
    [{ ...read, NotResource: `${arn}b/p/*` }, /both Resource and NotResource/],
    [{ ...read, Resource: "b/*" }, /Resource b\/\* .*Start it with arn:aws:s3:::/],
    [allow("GetObject", "/*"), /Resource .* names no bucket/],
    [allow("GetObject", "all-files/*"), /Resource .* virtual bucket/],
    [allow("GetObject", "b/\u0001*"), /Resource .* control character/],
    [allow("GetObject", `b/\${jwt:jti}/*`), /\{jwt:jti\}\/\* has an unknown variable/],
    [allow("ListBucket", "b", like(`\${aws:user}`)), /\{aws:user\} has an unknown variable/],
    [allow("ListBucket GetObject", "b/*", like("p/*")), /s3:prefix does not apply to the Action s3:GetObject/],
    [when({ ArnLike: { "aws:Referer": "x" } }), /operator ArnLike is unknown\. Do not just remove it/],
    [when({ NullIfExists: { "aws:Referer": "true" } }), /operator NullIfExists is unknown/],
    [when({ StringEquals: { "aws:SourceVpc": "x" } }), /key aws:SourceVpc is unknown/],
    [when({ StringEquals: { "s3:ExistingObjectTag/": "x" } }), /key s3:ExistingObjectTag\/ is unknown/],
    [when({ StringEquals: {} }), /Condition\.StringEquals: must not be empty/],
    [when({ StringNotEquals: { "aws:Referer": [] } }), /aws:Referer: must not be empty/],
    [when({ IpAddress: { "aws:SourceIp": "192.0.2.0/33" } }), /IpAddress needs an address .* not 192\.0\.2\.0\/33/],
    [when({ NumericEquals: { "aws:EpochTime": "soon" } }), /NumericEquals needs a number, not soon/],
    [when({ DateLessThan: { "aws:CurrentTime": "2030-01-01T00:00:00" } }), /DateLessThan needs a time/],
    [when({ Bool: { "aws:SecureTransport": "yes" } }), /Bool needs true or false, not yes/],
    // A dropped condition would allow more.
    [when(JSON.parse('{"__proto__": {"aws:Referer": "x"}}')), /__proto__/],
    [when(JSON.parse('{"StringEquals": {"aws:Referer": "x", "__proto__": "x"}}')), /__proto__/],
  ]);
  for (const document of [
    null,
    [],
    {},
    { Statement: [] },
    { Statement: read, Version: "1" },
    { Statement: read, X: 1 },
  ])
    assert.throws(() => parsePolicy(document, "user"), { code: "invalid-body", message: /^the policy: / });
  const old = { Version: "2008-10-17", Statement: allow("GetObject", `b/\${aws:username}`) };
  assert.throws(() => parsePolicy(old, "user"), { message: /^statement 1: .*Write the Version 2012-10-17/ });
});

test("Policies: a bucket's policy needs a principal, stays in its bucket, and lets not everyone configure it", () => {
  const toAll = (statement: object) => ({ ...statement, Principal: "*" });
  assertRefusals((document) => readBucketPolicy(document, "b"), toAll(read), [
    [read, /Principal is missing/],
    [{ ...read, Principal: { Service: "logging" } }, /Principal: must be "\*"/],
    [toAll(allow("GetObject", "other/*")), /other\/\* is not in the bucket b/],
    [toAll(allow("PutBucketPolicy", "b")), /s3:PutBucketPolicy cannot be allowed to everyone/],
  ]);
  const ofTerraform = documentOf(toAll(allow("ListAllMyBuckets ListBucket", "*")), toAll(allow("GetObject", "b/*")));
  const { reads, lists, allowsWrites } = publicPartOf(readBucketPolicy(ofTerraform, "b"));
  assert.deepEqual({ reads, lists, allowsWrites }, { reads: ["*"], lists: [""], allowsWrites: false });
});

test("Policies: an oversized policy is refused before it is parsed", () => {
  assert.throws(() => storedPolicy(" ".repeat(maxPolicyBytes + 1)), { message: /at most \d+ bytes/ });
});

test("Policies: a user's policy with everyone as its Principal is stored and compared as one without", () => {
  const plain = JSON.stringify(documentOf(read));
  for (const Principal of ["*", { AWS: "*" }, { AWS: ["*"] }]) {
    const document = JSON.stringify(documentOf({ ...read, Principal }));
    assert.deepEqual(storedPolicy(document), storedPolicy(plain));
    assert.ok(isSameDocument(plain, document));
  }
});
