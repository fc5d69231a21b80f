/** Asserts that an HTTP response is a well-formed problem document. */

import assert from "node:assert/strict";
import { problemDocument } from "../../../client/wire.ts";
import { type ProblemCode, problems } from "../../../node/api/http/problems/problems.ts";

/** A response from supertest or a raw socket. Header names are in lower case. */
export interface ReceivedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly text: string;
}

/** Asserts that the response is the problem document for `code` and leaks no internals. Returns its detail. */
export function assertProblem(response: ReceivedResponse, code: ProblemCode): string {
  assert.equal(response.status, problems[code].status, response.text);
  assert.match(response.headers["content-type"] ?? "", /^application\/problem\+json/);
  const document = problemDocument.strict().parse(JSON.parse(response.text));
  assert.equal(document.type, `/problems/${code}`, response.text);
  assert.equal(document.status, response.status);
  assert.equal(document.title, problems[code].title);
  assert.equal(document.instance, response.headers["x-request-id"]);
  assert.ok(document.detail.length > 0 && document.detail.length <= 600, "the detail is short and not empty");
  assert.doesNotMatch(
    response.text,
    /\bat \S+ \(|node_modules|node:internal|\.ts\b|\/work\/|\/home\//,
    "no stack trace or internal path is leaked",
  );
  return document.detail;
}
