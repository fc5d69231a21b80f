import assert from "node:assert/strict";
import { test } from "node:test";
import { foundingWrites } from "../../../node/catalog/apply/apply.ts";
import type { Match, Preconditions } from "../../../node/catalog/commands/command-types.ts";
import { fileTag, s3Tag } from "../../../node/catalog/model/preconditions.ts";
import { firstReleaseFounding } from "../../support/first-release-founding.ts";
import {
  count,
  deposit,
  edit,
  founding,
  ifMatch,
  n1,
  n2,
  noPreconditions,
  refusal,
  remove,
  sha,
  TestCatalog,
} from "../support/fixture.ts";

const any: Match = { type: "any" };
const ifNoneMatch = (...tags: string[]): Preconditions => ({ ...noPreconditions, ifNoneMatch: { type: "tags", tags } });

const preconditionCases: readonly (readonly [what: string, stands: boolean, given: Preconditions, holds: boolean])[] = [
  ["If-None-Match: * on a missing file", false, { ...noPreconditions, ifNoneMatch: any }, true],
  ["If-None-Match: * on a file", true, { ...noPreconditions, ifNoneMatch: any }, false],
  ["If-None-Match with the file's tag", true, ifNoneMatch('"z"', fileTag(sha("x"))), false],
  ["If-None-Match with its weak tag", true, ifNoneMatch(`W/${fileTag(sha("x"))}`), false],
  ["If-None-Match with another tag", true, ifNoneMatch(fileTag(sha("q"))), true],
  ["If-Match: * on a file", true, { ...noPreconditions, ifMatch: any }, true],
  ["If-Match: * on a missing file", false, { ...noPreconditions, ifMatch: any }, false],
  ["If-Match with the file's tag", true, ifMatch('"z"', fileTag(sha("x"))), true],
  ["If-Match with its weak tag", true, ifMatch(`W/${fileTag(sha("x"))}`), false],
  ["If-Match without quotes", true, ifMatch(sha("x")), false],
  ["If-Match with a tag on a missing file", false, ifMatch(fileTag(sha("x"))), false],
  ["two conditions of which one fails", true, { ifMatch: any, ifNoneMatch: any }, false],
];
for (const [what, exists, preconditions, holds] of preconditionCases) {
  test(`Preconditions: a deposit with ${what} ${holds ? "succeeds" : "is refused"}`, () => {
    const catalog = new TestCatalog();
    if (exists) catalog.deposited(deposit("x", 1, [n1, n2]));
    const outcome = catalog.apply(deposit("y", 2, [n1, n2], { preconditions }));
    if (holds) assert.equal(outcome.type, "deposited");
    else assert.equal(refusal(outcome), "precondition-failed");
    assert.equal(catalog.file()?.blob.sha256, holds ? sha("y") : exists ? sha("x") : undefined);
  });
}

test("Preconditions: from level 2 on, a file matches its S3 tag as well as its content tag", () => {
  for (const found of [foundingWrites, firstReleaseFounding]) {
    const isRaised = found === foundingWrites;
    const catalog = new TestCatalog(founding([n1, n2]), undefined, found);
    const { record } = catalog.deposited(deposit("x", 1, [n1, n2]));
    const holds = (tag: string) => catalog.apply(deposit("x", undefined, [], { preconditions: ifMatch(tag) })).type;
    assert.equal(holds(s3Tag(record)), isRaised ? "deposited" : "refused");
    assert.match(s3Tag(record), /^"[0-9a-f]{32}-1"$/);
    if (!isRaised) continue;
    catalog.apply(edit({ attributes: { s3Tag: "0123" } }));
    assert.deepEqual([holds('"0123"'), holds(s3Tag(record))], ["deposited", "refused"]);
  }
});

test("Preconditions: they also apply to identical bytes and to a digest sent without bytes", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1, n2]));
  const preconditions = { ...noPreconditions, ifNoneMatch: any };
  assert.equal(refusal(catalog.apply(deposit("x", 2, [n1], { preconditions }))), "precondition-failed");
  assert.equal(refusal(catalog.apply(deposit("x", undefined, [], { preconditions }))), "precondition-failed");
});

test("Preconditions: other refusals take precedence over a failed precondition (RFC 9110 §13.2.1)", () => {
  const catalog = new TestCatalog();
  const preconditions = { ...noPreconditions, ifMatch: any };
  const tooMany = deposit("x", 1, [n1], { replicas: count(9), preconditions });
  assert.equal(refusal(catalog.apply(tooMany)), "replicas-out-of-range");
  assert.equal(refusal(catalog.apply(remove({ preconditions }))), "file-not-found");
  assert.equal(refusal(catalog.apply(edit({ preconditions }))), "file-not-found");
});

test("Preconditions: exactly one of two creations wins", () => {
  const catalog = new TestCatalog();
  const preconditions = { ...noPreconditions, ifNoneMatch: any };
  const outcomes = [1, 2].map((blob) => catalog.apply(deposit(`${blob}`, blob, [n1], { preconditions })).type);
  assert.deepEqual(outcomes, ["deposited", "refused"]);
});
