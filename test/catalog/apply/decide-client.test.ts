import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import {
  ann,
  bob,
  count,
  deposit,
  edit,
  id,
  n1,
  previewDecision,
  refusal,
  register,
  remove,
  report,
  sha,
  TestCatalog,
} from "../support/fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";

test("Unknown clients: every command is refused as unauthenticated and writes nothing", () => {
  const catalog = new TestCatalog();
  const commands = [
    deposit("x", 1, [n1], { clientId: bob }),
    edit({ clientId: bob, replicas: count(1) }),
    remove({ clientId: bob }),
    { type: "rotate-secret", clientId: bob, secretHash: sha("s"), at: 1 } as const,
  ];
  for (const command of commands) {
    const { outcome, writes } = previewDecision(catalog, command);
    assert.equal(refusal(outcome), "unauthenticated", command.type);
    assert.deepEqual(writes, []);
  }
});

test("Clients: registration stores the given fields, and rotation changes only the secret", () => {
  const catalog = new TestCatalog();
  catalog.apply({ type: "register-client", clientId: bob, secretHash: sha("1"), label: "Bob", at: 77 });
  catalog.apply({ type: "rotate-secret", clientId: bob, secretHash: sha("2"), at: 78 });
  const empty = { files: 0, bytes: 0, replicaBytes: 0, createdAt: 77 };
  assert.deepEqual(catalog.client(bob), { clientId: bob, secretHash: sha("2"), label: "Bob", ...empty });
});

test("Clients: the sealed secret always belongs to the current secret", () => {
  const catalog = new TestCatalog(undefined, []);
  const sealed = (text: string) => Buffer.from(`sealed ${text}`);
  catalog.apply({ ...register(bob), sealedSecret: sealed("1") } as never);
  assert.deepEqual(catalog.client(bob)?.sealedSecret, sealed("1"));
  catalog.apply({ type: "rotate-secret", clientId: bob, secretHash: sha("2"), at: 78 });
  assert.equal(catalog.client(bob)?.sealedSecret, undefined);
  const seal = (secret: string) =>
    catalog.apply({ type: "seal-secret", clientId: bob, secretHash: sha(secret), sealedSecret: sealed(secret) });
  seal("1");
  assert.equal(catalog.client(bob)?.sealedSecret, undefined, "that secret has been rotated since it was sealed");
  seal("2");
  assert.deepEqual(catalog.client(bob)?.sealedSecret, sealed("2"));
});

test("Clients: a command is refused if its secret was rotated or its client disabled after authentication", () => {
  const catalog = new TestCatalog();
  const provenBy = secretFingerprint(catalog.client()?.secretHash ?? sha(""));
  const rotate = { type: "rotate-secret", clientId: ann, secretHash: sha("new"), at: 5, provenBy } as const;
  const commands = [deposit("x", 1, [n1], { provenBy }), edit({ provenBy }), remove({ provenBy }), rotate];
  const codes = () =>
    commands.map((command) => {
      const { outcome } = previewDecision(catalog, command);
      return outcome.type === "refused" ? outcome.code : outcome.type;
    });
  const expectedCodes = ["deposited", "file-not-found", "file-not-found", "done"];
  assert.deepEqual(codes(), expectedCodes);
  catalog.apply({ type: "edit-client", clientId: ann, isDisabled: true });
  assert.deepEqual(new Set(codes()), new Set(["unauthenticated"]));
  catalog.apply({ type: "edit-client", clientId: ann, isDisabled: false });
  assert.deepEqual(codes(), expectedCodes);
  catalog.apply({ type: "rotate-secret", clientId: ann, secretHash: sha("other"), at: 6 });
  assert.deepEqual(new Set(codes()), new Set(["unauthenticated"]));
});

test("Clients: a quota is enforced to the byte, regardless of how entries are batched", () => {
  const steps = [
    deposit("12345", 1, [n1], { name: "a" }),
    { type: "edit-client", clientId: ann, quotaBytes: 10, label: "Ann" } as const,
    deposit("12345", 2, [n1], { name: "b" }),
    deposit("1", 3, [n1], { name: "c" }),
    deposit("1234", 4, [n1], { name: "b" }),
    deposit("1", 5, [n1], { name: "c" }),
    { type: "edit-client", clientId: ann, quotaBytes: 0, label: "" } as const,
    deposit("123", 6, [n1], { name: "c" }),
  ];
  const single = new TestCatalog();
  const outcomes = steps.map((command) => single.apply(command));
  const codes = outcomes.map((outcome) => (outcome.type === "refused" ? outcome.code : outcome.type));
  const ok = "deposited";
  assert.deepEqual(codes, [ok, "done", ok, "not-enough-space", ok, ok, "done", ok]);
  assert.deepEqual(
    [single.client()?.bytes, single.client()?.quotaBytes, single.client()?.label],
    [12, undefined, undefined],
  );
  const batched = new TestCatalog();
  const first = batched.next;
  batched.applyEntries(steps.map((command, at) => ({ ...batched.entry(command), index: logIndex(first + at) })));
  assert.deepEqual(batched.meta.digest, single.meta.digest);
});

test("Clients: a client above a lowered quota may redeposit lost bytes and replace a file with a smaller one", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("12345", 1, [n1], { replicas: count(1) }));
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 1 });
  catalog.apply(report(n1, 1, "lost"));
  assert.equal(catalog.deposited(deposit("12345", 2, [n1])).record.blob.blobId, id(2));
  assert.equal(catalog.deposited(deposit("123", 3, [n1])).how, "replaced");
  assert.equal(refusal(catalog.apply(deposit("1234", 4, [n1]))), "not-enough-space");
});

test("Clients: a deposit that completes an upload is not charged for the parts too, and needs the upload to exist", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("", 1, [n1], { name: "upload" }));
  catalog.deposited(deposit("12345", 2, [n1], { name: "part" }));
  catalog.apply({ type: "edit-client", clientId: ann, quotaBytes: 6 });
  const completes = { name: parseFileName("upload"), partsBytes: 5 };
  assert.equal(refusal(catalog.apply(deposit("1234567", 3, [n1], { completes }))), "not-enough-space");
  assert.equal(refusal(catalog.apply(deposit("12345", 4, [n1]))), "not-enough-space");
  catalog.deposited(deposit("12345", 5, [n1], { completes }));
  catalog.apply(remove({ name: "upload" }));
  assert.equal(refusal(catalog.apply(deposit("1", 6, [n1], { completes }))), "file-not-found");
});

test("Clients: an id that is in use cannot be registered again", () => {
  const catalog = new TestCatalog();
  catalog.deposited(deposit("x", 1, [n1]));
  const before = catalog.client();
  assert.equal(refusal(catalog.apply({ ...register(ann), secretHash: sha("other") } as never)), "unauthenticated");
  assert.deepEqual(catalog.client(), before);
});

test("Clients: each client has its own namespace", () => {
  const catalog = new TestCatalog(undefined, [ann, bob]);
  catalog.deposited(deposit("x", 1, [n1]));
  assert.equal(catalog.deposited(deposit("x", 2, [n1], { clientId: bob })).how, "created");
  assert.equal(refusal(catalog.apply(remove({ clientId: bob, name: "b" }))), "file-not-found");
});

test("Clients: a client can be removed once it has no files, even within one batch, and its id is never reused", () => {
  const removal = { type: "remove-client", clientId: ann, at: 9 } as const;
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const steps = [
    deposit("12345", 1, [n1]),
    removal,
    remove(),
    removal,
    removal,
    register(ann),
    { type: "add-key", keyId: ann, clientId: bob, secretHash: sha("x"), ...settings, at: 1 } as const,
    deposit("1", 2, [n1]),
  ];
  const single = new TestCatalog(undefined, [ann, bob]);
  const outcomes = steps.map((command) => single.apply(command));
  const codes = outcomes.map((outcome) => (outcome.type === "refused" ? outcome.code : outcome.type));
  const refused = "unauthenticated";
  assert.deepEqual(codes, ["deposited", "precondition-failed", "done", "done", "done", refused, refused, refused]);
  assert.equal(single.client(), undefined);
  checkCatalog(single);
  const batched = new TestCatalog(undefined, [ann, bob]);
  const first = batched.next;
  batched.applyEntries(steps.map((command, at) => ({ ...batched.entry(command), index: logIndex(first + at) })));
  assert.deepEqual(batched.meta.digest, single.meta.digest);
});
