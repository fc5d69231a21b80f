import assert from "node:assert/strict";
import { test } from "node:test";
import { bindStatement } from "../../../node/service/policy/bind-statement.ts";
import type { Statement } from "../../../node/service/policy/decide.ts";
import { parsePolicy } from "../../../node/service/policy/parse-policy.ts";
import { Principal } from "../../../node/service/policy/principal.ts";
import { summaryOf } from "../../../node/service/policy/summary.ts";
import { allow, deny, documentOf } from "./statements.ts";

const times = <Item>(count: number, item: (index: number) => Item) =>
  Array.from({ length: count }, (_, at) => item(at));
const bind = (statements: readonly object[]) =>
  parsePolicy(documentOf(...statements), "user").map((each) => bindStatement(each, { origin: "", userName: "ann" }));

test("Summary: the statements are asked a fixed number of times for each folder", () => {
  const questionsFor = (folders: number) => {
    let questions = 0;
    const counted = (statement: Statement): Statement => ({
      ...statement,
      applies: (question) => {
        questions += 1;
        return statement.applies(question);
      },
    });
    const written = times(folders, (at) => [allow("*", `files/${at}/*`), deny("GetObject", `files/${at}/private/*`)]);
    const principal = new Principal({ sets: [bind(written.flat()).map(counted)], hasDocuments: true });
    const { rights, exceptions } = summaryOf(principal, []);
    assert.deepEqual([rights.length, exceptions?.denied.length], [folders, folders]);
    return questions;
  };
  assert.equal(questionsFor(200), 10 * questionsFor(20));
});

test("Prefixes: many buckets and many listed folders are not multiplied", () => {
  const prefixesFor = (count: number) => {
    const folders = { StringLike: { "s3:prefix": times(count, (at) => `${at}/*`) } };
    const sets = [bind([allow("ListBucket", times(count, (at) => `bucket-${at}`).join(" "), folders)])];
    return new Principal({ sets }).prefixes("s3:ListBucket", "list").length;
  };
  assert.deepEqual([prefixesFor(20), prefixesFor(300)], [400, 300]);
});
