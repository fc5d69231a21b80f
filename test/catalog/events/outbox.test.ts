import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { CommandOf, FileCommand } from "../../../node/catalog/commands/command-types.ts";
import { readBacklog } from "../../../node/catalog/events/backlog.ts";
import { outboxEntryOf } from "../../../node/catalog/events/outbox.ts";
import type { Subscription } from "../../../node/catalog/events/subscriptions.ts";
import type { Webhook } from "../../../node/catalog/events/webhook-types.ts";
import { maxWebhooks, readWebhooks } from "../../../node/catalog/events/webhooks.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { outboxRange, parseOutboxKey, wholeOutboxRange } from "../../../node/catalog/tables/event-keys.ts";
import {
  ann,
  bob,
  deposit,
  edit,
  founding,
  ifMatch,
  n1,
  n2,
  nodes,
  onlyOne,
  refusal,
  remove,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

const url = "http://127.0.0.1:1/";
const allEvents = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"];
let blobs = 0;
const put = (name: string, fields: object = {}) =>
  deposit(`bytes ${++blobs}`, blobs, [n1, n2], { name, at: 1000, ...fields });

function setWebhook(catalog: TestCatalog, name: string, fields: Partial<CommandOf<"set-webhook">>): Webhook {
  assert.equal(catalog.apply({ type: "set-webhook", name, ...fields }).type, "done");
  return onlyOne(readWebhooks(catalog).filter((each) => each.name === name));
}

function subscribe(catalog: TestCatalog, given: readonly Partial<Subscription>[], clientId = ann): void {
  const subscriptions = given.map((fields) => ({ id: "", webhook: "hook", events: allEvents, ...fields }));
  assert.equal(
    catalog.apply({ type: "set-bucket", clientId, folder: "b/", change: { subscriptions }, at: 1 }).type,
    "done",
  );
}

/** A catalog whose bucket `b` sends all events to the webhook `hook`. */
function subscribed(fields: Partial<CommandOf<"set-webhook">> = {}, level = currentLevel) {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level }, [ann, bob]);
  const hook = setWebhook(catalog, "hook", { url, clientId: ann, ...fields });
  subscribe(catalog, [{}]);
  return { catalog, hook };
}

function entries(catalog: TestCatalog, { id }: Webhook, after?: number) {
  checkCatalog(catalog);
  return catalog.range(outboxRange(id, after)).map(outboxEntryOf);
}
const waiting = (catalog: TestCatalog, hook: Webhook) =>
  entries(catalog, hook).map(({ event }) => `${event.name.split(":")[1]} ${event.file}`);

test("Outbox: a row keeps the version as it was, whatever happens to the file", () => {
  const { catalog, hook } = subscribed();
  const request = { id: "r", address: undefined, userAgent: "curl" };
  const { record } = catalog.deposited(put("b/a", { attributes: { metadata: { a: "b" } }, request }));
  catalog.apply(remove({ name: "b/a" }));
  const common = { clientId: ann, file: "b/a", versionId: undefined, principal: undefined };
  assert.deepEqual(entries(catalog, hook), [
    {
      webhookId: hook.id,
      sequence: 1_000_000,
      event: { ...common, name: "ObjectCreated:Put", at: 1000, record: { ...record, holders: [] }, request },
    },
    {
      webhookId: hook.id,
      sequence: 6_000_000,
      event: { ...common, name: "ObjectRemoved:Delete", at: 6000, record: undefined, request: undefined },
    },
  ]);
});

test("Outbox: sequences grow in log order, whatever the coordinators' clocks say", () => {
  const { catalog, hook } = subscribed();
  for (const at of [2000, 2000, 1000, 3000, Number.MAX_SAFE_INTEGER, 0]) catalog.apply(put("b/a", { at }));
  const sequences = (after?: number) => entries(catalog, hook, after).map(({ sequence }) => sequence);
  const latest = 2 ** 43 * 1000;
  assert.deepEqual(sequences(), [2_000_000, 2_000_001, 2_000_002, 3_000_000, latest, latest + 1]);
  assert.deepEqual(sequences(3_000_000), [latest, latest + 1]);
});

test("Outbox: a batch adds the events of its accepted commands, and a repeated entry adds none", () => {
  const { catalog, hook } = subscribed();
  const commands = [put("b/a"), put("b/refused", { preconditions: ifMatch('"other"') }), put("b/c")] as FileCommand[];
  const entry = catalog.entry({ type: "batch", commands });
  catalog.applyEntries([entry, { ...entry, index: logIndex(entry.index + 1) }]);
  assert.deepEqual(waiting(catalog, hook), ["Put b/a", "Put b/c"]);
});

test("Outbox: each webhook gets an event once if any of its subscriptions match the event and the key", () => {
  const { catalog, hook } = subscribed();
  const other = setWebhook(catalog, "Hook", { url, clientId: ann, pausedFor: "operator" });
  subscribe(catalog, [
    { events: ["s3:ObjectCreated:Put"], prefix: "in/" },
    { events: ["s3:ObjectCreated:*"], suffix: ".jpg" },
    { webhook: "Hook", events: ["s3:ObjectRemoved:Delete"] },
    { webhook: "undefined" },
  ]);
  for (const name of ["b/in/a.jpg", "b/in/b", "b/c.jpg", "b/x/in/d", "c/in/e.jpg", "f.jpg"]) catalog.apply(put(name));
  catalog.apply(edit({ name: "b/in/b", attributes: { tags: { a: "b" } } }));
  catalog.apply(edit({ name: "c/in/e.jpg", newName: parseFileName("b/e.jpg") }));
  catalog.apply(edit({ name: "b/c.jpg", newName: parseFileName("c/c.jpg") }));
  assert.deepEqual(waiting(catalog, hook), ["Put b/in/a.jpg", "Put b/in/b", "Put b/c.jpg", "Copy b/e.jpg"]);
  assert.deepEqual(waiting(catalog, other), ["Delete b/c.jpg"]);
});

test("Outbox: a webhook gets nothing from the buckets of another client", () => {
  const { catalog, hook } = subscribed();
  subscribe(catalog, [{}], bob);
  catalog.deposited(put("b/a", { clientId: bob }));
  assert.deepEqual(waiting(catalog, hook), []);
});

test("Outbox: at its limit a backlog counts new events as dropped, and writes go on", () => {
  const { catalog, hook } = subscribed({ limit: 2 });
  for (const name of ["b/a", "b/b", "b/c"]) catalog.deposited(put(name));
  const note = { type: "note-delivered", webhookId: hook.id } as const;
  catalog.apply({ ...note, delivered: [1_000_001, 1_000_001, 7], givenUp: [] });
  catalog.apply(put("b/d"));
  assert.deepEqual(waiting(catalog, hook), ["Put b/a", "Put b/d"]);
  catalog.apply({ ...note, delivered: [], givenUp: [1_000_000, 1_000_001] });
  assert.deepEqual(readBacklog(catalog, hook.id), { count: 1, dropped: 1, givenUp: 1, lastSequence: 1_000_002 });
});

test("Outbox: from level 7 on, a backlog takes a fifth more than its limit", () => {
  const counts = [6, 7].map((level) => {
    const { catalog, hook } = subscribed({ limit: 10 }, level);
    for (let at = 0; at < 15; at++) catalog.deposited(put(`b/${at}`));
    return waiting(catalog, hook).length;
  });
  assert.deepEqual(counts, [10, 12]);
});

test("Webhooks: a change keeps the id, the backlog and the fields that it omits", () => {
  const sealedToken = Buffer.from("sealed");
  const { catalog, hook } = subscribed({ sealedToken, isByConfig: true });
  assert.deepEqual(hook, {
    id: hook.id,
    name: "hook",
    url,
    clientId: ann,
    limit: 100_000,
    sealedToken,
    isByConfig: true,
  });
  catalog.apply(put("b/a"));
  assert.deepEqual(setWebhook(catalog, "hook", { pausedFor: "copied" }), { ...hook, pausedFor: "copied" });
  const changed = setWebhook(catalog, "hook", { url: `${url}new`, sealedToken: null, isByConfig: null });
  assert.deepEqual(changed, {
    id: hook.id,
    name: "hook",
    url: `${url}new`,
    clientId: ann,
    limit: 100_000,
    pausedFor: "copied",
  });
  assert.deepEqual(waiting(catalog, hook), ["Put b/a"]);
});

test("Webhooks: an unknown name cannot be changed or removed, and there is a limit to their number", () => {
  const { catalog } = subscribed();
  assert.equal(refusal(catalog.apply({ type: "set-webhook", name: "other", pausedFor: null })), "precondition-failed");
  assert.equal(refusal(catalog.apply({ type: "remove-webhook", name: "other" })), "precondition-failed");
  for (let added = 1; added < maxWebhooks; added++) setWebhook(catalog, `hook${added}`, { url, clientId: ann });
  assert.equal(
    refusal(catalog.apply({ type: "set-webhook", name: "other", url, clientId: ann })),
    "precondition-failed",
  );
  setWebhook(catalog, "hook", { limit: 1 });
});

test("Webhooks: removal discards a backlog only on request, and a successor of the same name starts empty", () => {
  const { catalog, hook } = subscribed();
  catalog.apply(put("b/a"));
  assert.equal(refusal(catalog.apply({ type: "remove-webhook", name: "hook" })), "precondition-failed");
  catalog.apply({ type: "remove-webhook", name: "hook", discardsBacklog: true });
  catalog.apply(put("b/b"));
  const successor = setWebhook(catalog, "hook", { url, clientId: ann });
  assert.deepEqual(waiting(catalog, successor), []);
  const { webhookId, sequence } = parseOutboxKey(onlyOne(catalog.range(wholeOutboxRange)).key);
  catalog.apply({ type: "note-delivered", webhookId, delivered: [], givenUp: [sequence] });
  assert.deepEqual(catalog.range(wholeOutboxRange), []);
  assert.deepEqual(readBacklog(catalog, hook.id), { count: 0, dropped: 0, givenUp: 0, lastSequence: 0 });
});

test("Outbox: a key of the wrong length is reported as damage", () => {
  assert.throws(() => parseOutboxKey(wholeOutboxRange.from), { code: "catalog-damaged" });
});
