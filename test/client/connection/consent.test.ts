import assert from "node:assert/strict";
import type { IncomingMessage } from "node:http";
import { test } from "node:test";
import { Connection, type ConnectionOptions } from "../../../client/connection/connection.ts";
import { ConsentRequired } from "../../../client/index.ts";
import type { ApiResponse } from "../../../node/api/exchange.ts";
import { consentOf } from "../../../node/api/http/consent.ts";
import { problemFor, problemMediaType } from "../../../node/api/http/problems/problem-document.ts";
import { type Consequence, consequence, requireConsent } from "../../../node/service/request/consent.ts";

const at = "2026-03-01T12:00:00.000Z";
const points = (count: number, remote = "usb") =>
  consequence("points-deleted", remote, count, { oldest: at, newest: at });
const consentIn = (text: string | null) =>
  consentOf({ headers: { "deposito-consent": text ?? undefined } } as unknown as IncomingMessage);

/** Sends one call to a node whose nth request has the nth consequences. Returns how many requests it took. */
async function call(consequences: readonly Consequence[][], confirm?: ConnectionOptions["confirm"]): Promise<number> {
  let requests = 0;
  const fetch = async (_url: unknown, init?: RequestInit) => {
    try {
      requireConsent(consentIn(new Headers(init?.headers).get("deposito-consent")), consequences[requests++] ?? []);
      return new Response();
    } catch (error) {
      const document = problemFor({ requestId: "1" } as ApiResponse["locals"], "consent-required", "", error);
      return Response.json(document, { status: 409, headers: { "content-type": problemMediaType } });
    }
  };
  const connection = new Connection({ endpoints: ["http://127.0.0.1:1"], fetch, confirm });
  await connection.request({ method: "POST", path: "/", isChange: true }, async () => undefined);
  return requests;
}

test("Consent: a call without consequences is one request, and asks nothing", async () => {
  assert.equal(await call([[]], () => assert.fail()), 1);
});

test("Consent: unless it is given, the call fails and lists the consequences", async () => {
  for (const confirm of [undefined, () => false])
    await assert.rejects(call([[points(3)]], confirm), (error) => {
      assert.ok(error instanceof ConsentRequired);
      assert.match(error.message, /Nothing was changed\. 3 recovery points on usb will be deleted/);
      return true;
    });
});

test("Consent: it covers what was shown or less, but no larger count and no other subject", async () => {
  const questionsFor = async (later: Consequence[]) => {
    let questions = 0;
    await call([[points(3)], later, later], () => ++questions > 0);
    return questions;
  };
  const laterLists = [[points(3)], [points(2)], [points(4)], [points(1, "far")], [points(3), points(1, "far")]];
  assert.deepEqual(await Promise.all(laterLists.map(questionsFor)), [1, 1, 2, 2, 2]);
});

test("Consent: a list that keeps growing ends the call, unless all is accepted", async () => {
  const growing = Array.from({ length: 20 }, (_, count) => [points(count + 1)]);
  await assert.rejects(
    call(growing, () => true),
    ConsentRequired,
  );
  assert.equal(await call(growing, () => "all"), 2);
});

test("Consent: a header that is no token is refused, and never counts as consent", () => {
  for (const text of ["", "yes", "true", "*, *", "0123456789ab-", "0123456789ab-1e9"])
    assert.throws(() => consentIn(text), { code: "invalid-header" });
});
