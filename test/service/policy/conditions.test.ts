import assert from "node:assert/strict";
import { test } from "node:test";
import type { FileAttributes } from "../../../node/catalog/model/types.ts";
import { Access } from "../../../node/service/policy/access.ts";
import { bindStatement } from "../../../node/service/policy/bind-statement.ts";
import { parsePolicy } from "../../../node/service/policy/parse-policy.ts";
import { Principal } from "../../../node/service/policy/principal.ts";
import { allow, deny, documentOf } from "./statements.ts";

const nowMs = Date.parse("2030-01-01T12:00:00Z");
const attributes: FileAttributes = {
  tags: { colour: "red", size: "7" },
  retention: { mode: "governance", until: Date.parse("2030-01-31T12:00:00Z") } as FileAttributes["retention"],
};

function accessOf(statements: readonly object[], { userName = "ann", userAgent = "rclone/v1.70" } = {}): Access {
  const bound = parsePolicy(documentOf(...statements), "user").map((each) =>
    bindStatement(each, { origin: "the policy", userName }),
  );
  return new Access(new Principal({ sets: [bound], userName }), {
    nowMs,
    tagsOf: () => ({ colour: "blue" }),
    connection: { sourceIp: "::ffff:192.0.2.7", isSecure: false, referer: undefined, userAgent },
    headers: { "x-amz-acl": "private" },
  });
}

test("Policies: a condition decides as Amazon's manual says, in an Allow and in a Deny", () => {
  const cases: readonly (readonly [operator: string, key: string, holdsFor: unknown, failsFor: unknown])[] = [
    ["StringEquals", "s3:x-amz-acl", ["public-read", "private"], "PRIVATE"],
    ["StringNotEquals", "s3:x-amz-acl", "priv*", ["public-read", "private"]],
    ["StringEqualsIgnoreCase", "AWS:USERNAME", "ANN", "bob"],
    ["StringNotEqualsIgnoreCase", "aws:userid", "bob", "ANN"],
    ["StringLike", "aws:UserAgent", "rclone/v?.*", "rclone"],
    ["StringNotLike", "aws:UserAgent", "restic*", "*clone*"],
    ["StringEquals", "aws:username", `\${aws:username}`, `\${aws:username}x`],
    ["StringEqualsIfExists", "s3:x-amz-acl", "private", "public-read"],
    ["StringEquals", "s3:ExistingObjectTag/colour", "blue", "red"],
    ["StringEquals", "s3:RequestObjectTag/colour", "red", "blue"],
    ["StringEquals", "s3:object-lock-mode", "GOVERNANCE", "COMPLIANCE"],
    ["ForAllValues:StringEquals", "s3:RequestObjectTagKeys", ["colour", "size", "age"], "colour"],
    ["ForAnyValue:StringEquals", "s3:RequestObjectTagKeys", "colour", "age"],
    ["ForAnyValue:StringNotEquals", "s3:RequestObjectTagKeys", "colour", ["colour", "size"]],
    ["NumericEquals", "s3:RequestObjectTag/size", "7.0", 8],
    ["NumericNotEquals", "aws:EpochTime", 1, nowMs / 1000],
    ["NumericLessThan", "s3:object-lock-remaining-retention-days", 31, 30],
    ["NumericLessThanEquals", "s3:object-lock-remaining-retention-days", 30, 29],
    ["NumericGreaterThan", "s3:object-lock-remaining-retention-days", 29, 30],
    ["NumericGreaterThanEquals", "s3:object-lock-remaining-retention-days", 30, 31],
    ["DateEquals", "aws:CurrentTime", "2030-01-01T13:00:00+01:00", "2030-01-01"],
    ["DateGreaterThan", "aws:CurrentTime", nowMs / 1000 - 1, nowMs / 1000],
    ["DateLessThan", "s3:object-lock-retain-until-date", "2030-02-01", "2030-01-31"],
    ["Bool", "aws:SecureTransport", false, "true"],
    ["Null", "aws:Referer", true, false],
    ["Null", "s3:ExistingObjectTag/Colour", true, false],
    ["Null", "s3:x-amz-acl", false, true],
    ["IpAddress", "aws:SourceIp", ["2001:db8::/32", "192.0.2.0/29"], "192.0.2.0/30"],
    ["NotIpAddress", "aws:SourceIp", "192.0.2.8", ["198.51.100.0/24", "192.0.2.7"]],
  ];
  const missing = {
    StringEquals: false,
    StringNotEquals: true,
    StringLikeIfExists: true,
    "ForAllValues:StringLike": true,
  };
  const check = (Condition: object, holds: boolean) => {
    const reach = (...statements: readonly object[]) => accessOf(statements).reach("put", "b/file", { attributes });
    assert.deepEqual(
      [reach(allow("PutObject", "b/*", Condition)), reach(allow("*", "*"), deny("PutObject", "b/*", Condition))],
      holds ? ["all", "none"] : ["none", "all"],
      JSON.stringify(Condition),
    );
  };
  for (const [operator, key, holdsFor, failsFor] of cases) {
    check({ [operator]: { [key]: holdsFor } }, true);
    check({ [operator]: { [key]: failsFor } }, false);
  }
  for (const [operator, holds] of Object.entries(missing)) check({ [operator]: { "aws:Referer": "*" } }, holds);
  check(
    { Bool: { "aws:SecureTransport": false }, StringEquals: { "aws:username": "ann", "aws:userid": "bob" } },
    false,
  );
});

test("Policies: a wildcard in a user's name matches no other user's folder", () => {
  const home = [allow("GetObject", `b/\${aws:username}/*`)];
  assert.equal(accessOf(home).reach("get", "b/ann/file"), "all");
  assert.equal(accessOf(home, { userName: "a*" }).reach("get", "b/ann/file"), "none");
});

test("Policies: patterns with hundreds of wildcards are matched without backtracking", () => {
  // Trying each way to divide the text among the wildcards would never end.
  const pattern = `${"*a".repeat(300)}*z`;
  const text = "a".repeat(1000);
  const statements = [
    allow("GetObject", `b/${pattern}`),
    allow("PutObject", "b/*", { StringLike: { "aws:UserAgent": pattern } }),
  ];
  for (const [end, expected] of [
    ["y", "none"],
    ["z", "all"],
  ]) {
    const access = accessOf(statements, { userAgent: text + end });
    assert.deepEqual([access.reach("get", `b/${text}${end}`), access.reach("put", "b/file")], [expected, expected]);
  }
  assert.equal(accessOf(statements).reach("get", `b/${text}/`, { isPrefix: true }), "some");
  assert.throws(() => accessOf([allow(`${"*?".repeat(300)}z`, "b/*")]), { message: /is unknown/ });
});
