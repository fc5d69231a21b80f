/** What the caches of principals keep, and what they compile again. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { admitEvery } from "../../../node/base/bounded-cache.ts";
import type { ClientId } from "../../../node/base/ids.ts";
import { setMemoryLimit } from "../../../node/base/memory-budgets.ts";
import { encodeFields } from "../../../node/catalog/codec/fields.ts";
import { encodeFolder } from "../../../node/catalog/folders/folder.ts";
import { allRights } from "../../../node/catalog/model/rights.ts";
import type { CatalogView, ClientRecord } from "../../../node/catalog/model/types.ts";
import { bucketPoliciesKey, folderKey, keyText } from "../../../node/catalog/tables/keys.ts";
import { readClientPolicies } from "../../../node/service/policy/bucket-statements.ts";
import { questionAboutAll } from "../../../node/service/policy/principal.ts";
import { readPrincipal } from "../../../node/service/policy/read-principal.ts";
import { narrowPrincipal } from "../../../node/service/policy/session-limits.ts";
import { summaryOf } from "../../../node/service/policy/summary.ts";
import { retainedBytes } from "../../support/retained-bytes.ts";
import { until } from "../../support/until.ts";
import { deny, documentOf } from "./statements.ts";

/** A client whose buckets deny uploads to everyone under `path`. */
function clientWith(bucketCount: number, path: string, Sid = "") {
  const clientId = randomUUID() as ClientId;
  const client = { clientId, folders: { count: bucketCount } } as ClientRecord;
  const rows = new Map<string, Uint8Array | undefined>();
  const view = { get: (key: Uint8Array) => rows.get(keyText(key)) } as CatalogView;
  const buckets = Array.from({ length: bucketCount }, (_, at) => `bucket-${at}/`);
  for (const prefix of buckets) {
    const policy = JSON.stringify(documentOf({ ...deny("PutObject", prefix + path), Principal: "*", Sid }));
    rows.set(keyText(folderKey(clientId, prefix)), encodeFolder({ prefix, policy }));
  }
  const noteChange = () => rows.set(keyText(bucketPoliciesKey(clientId)), encodeFields([1, buckets]));
  const principal = () => readPrincipal(view, client, undefined, undefined);
  // The owner gets a copy of each statement, with the same compiled function.
  const firstDenial = () =>
    principal().bucketDenials(questionAboutAll("s3:PutObject", "put", "bucket-0/"))[0]?.applies ?? assert.fail();
  noteChange();
  return { view, client, noteChange, principal, firstDenial };
}

test("Principal: a bucket's Deny with a variable is bound once, and not for each question", () => {
  const { firstDenial } = clientWith(1, `\${aws:username}/*`);
  assert.equal(firstDenial(), firstDenial());
});

test("Principal: a change compiles no other policy again, even if they exceed the cache", (t) => {
  setMemoryLimit({ sizeBytes: 256 << 20, isChosen: false });
  t.after(() => setMemoryLimit(undefined));
  const { firstDenial, noteChange } = clientWith(100, "*", "s".repeat(20_000));
  const before = firstDenial();

  noteChange();

  assert.equal(firstDenial(), before);
});

test("Principal: an idle key, its summary and its session keep no outdated bucket policies in memory", async () => {
  const { view, client, noteChange, principal } = clientWith(1, "*");
  const limits = { link: { name: "bucket-0/a" } };
  summaryOf(principal(), allRights);
  narrowPrincipal(view, client.clientId, principal(), limits);
  const outdated = new WeakRef(readClientPolicies(view, client) ?? assert.fail());

  noteChange();

  // V8's compiler threads can hold a closure for a while, and `deref` holds its target until the next turn.
  await until("the outdated policies are freed", async () => {
    await setImmediate();
    retainedBytes();
    return outdated.deref() === undefined;
  });
  assert.equal(narrowPrincipal(view, client.clientId, principal(), limits).parts.sets.length, 2);
});

test("Principal: in a cache that has overflowed, another bucket's policy still makes a key compile nothing again", (t) => {
  setMemoryLimit({ sizeBytes: 256 << 20, isChosen: false });
  t.after(() => setMemoryLimit(undefined));
  const useOthers = (count: number) => Array.from({ length: count }, () => clientWith(1, "*").principal());
  useOthers(2000);
  const { principal, noteChange } = clientWith(1, "*");
  const isKept = () => {
    const { statements } = principal();
    useOthers(1);
    return principal().statements === statements;
  };
  for (let count = 0; count < 2 * admitEvery && !isKept(); count++) useOthers(1);
  const { statements } = principal();

  noteChange();
  principal();
  useOthers(1);

  assert.equal(principal().statements === statements, true);
});
