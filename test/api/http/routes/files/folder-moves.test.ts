import assert from "node:assert/strict";
import { test } from "node:test";
import { type ConsentRequired, DepositoClient, type DepositoProblem } from "../../../../../client/index.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";

async function setUp() {
  const audited: object[] = [];
  const cluster = await InProcessCluster.start({
    nodes: 1,
    clusterSecret: "the secret of the cluster",
    auditMove: (grant, line) => audited.push({ key: grant.publicId, ...line }),
  });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const login = { endpoints, clientId: cluster.client, secret: cluster.secret };
  const client = new DepositoClient(login);
  await client.rules.set({ folder: "", keepVersionsDays: 0 });
  return {
    endpoints,
    audited,
    client,
    service: cluster.node(0).service,
    consenting: new DepositoClient({ ...login, confirm: () => true }),
    put: (...names: string[]) => Array.fromAsync(client.putMany(names.map((name) => ({ name, source: name })))),
    names: async () => (await Array.fromAsync(client.list())).map(({ name }) => name),
    /** The leader's regular look at the moves. */
    look: () => cluster.node(0).service.moves.finishAbandoned(new AbortController().signal),
    codesOf: (refused: Promise<unknown>) =>
      refused.then(
        () => [],
        (error: ConsentRequired) => error.consequences.map(({ code }) => code),
      ),
  };
}

test("Folder moves: the leader finishes a move whose caller has gone, with its rules, but not one that goes on", async () => {
  const { client, put, names, look } = await setUp();
  const files = Array.from({ length: 1001 }, (_, at) => String(at).padStart(4, "0"));
  await put(...files.map((name) => `old/${name}`));
  await client.rules.set({ folder: "old/", keepVersionsDays: 90 });
  const steps = (await client.folders.move("old/", "new/")).steps();
  await look();
  await steps.next();
  await look();
  assert.equal((await names()).at(-1), "old/1000");

  await look();

  assert.deepEqual(
    await names(),
    files.map((name) => `new/${name}`),
  );
  assert.deepEqual(
    (await client.rules.list()).map(({ folder }) => folder),
    ["", "new/"],
  );
  assert.deepEqual(await Array.fromAsync(steps), [{ files: [], end: { hasFilesLeft: false } }]);
});

for (const code of ["storage-unreadable", "catalog-damaged"] as const)
  test(`Folder moves: after ${code} the last step is taken again, so the rules still move`, async (t) => {
    const { client, service, put, look } = await setUp();
    await put("old/a");
    await client.rules.set({ folder: "old/", keepVersionsDays: 90 });
    await client.folders.move("old/", "new/");
    t.mock.method(service.rules, "move", () => Promise.reject(new DepositoError(code, "a bad block")), { times: 1 });

    for (const _ of [1, 2, 3]) await look();

    assert.deepEqual(
      (await client.rules.list()).map(({ folder }) => folder),
      ["", "new/"],
    );
  });

test("Folder moves: the audit log gets the files that the leader moves or leaves, under the move's key", async () => {
  const { client, endpoints, audited, put, look } = await setUp();
  await put("team/a/free", "team/a/taken", "team/b/taken");
  const { keyId: key, secret } = await client.addKey({ can: "write", folder: "team/" });
  await new DepositoClient({ endpoints, clientId: key, secret }).folders.move("team/a/", "team/b/", {
    overwrite: false,
  });

  for (const _ of [1, 2]) await look();

  assert.partialDeepStrictEqual(audited, [
    { key, outcome: "done", change: "move", name: "team/a/free", to: "team/b/free" },
    { key, outcome: "done", change: "move", name: "team/b/free", from: "team/a/free" },
    { key, outcome: "refused", errorCode: "precondition-failed", name: "team/a/taken" },
  ]);
});

test("Folder moves: consent covers only the files that were there when it was given", async () => {
  const { client, consenting, put, codesOf } = await setUp();
  await put("a/early", "b/early", "a/late", "a/rewritten", "b/rewritten");
  assert.deepEqual(await codesOf(client.folders.move("a/", "b/")), ["files-replaced"]);
  const move = await consenting.folders.move("a/", "b/");
  await put("b/late");
  await client.put("b/rewritten", "newer");

  const [step] = await Array.fromAsync(move.steps());

  assert.deepEqual(
    step?.files.map(({ outcome }) => outcome),
    ["moved", "refused", "refused"],
  );
  assert.equal(step?.end?.hasFilesLeft, true);
  const texts = ["b/early", "b/late", "b/rewritten"].map(async (name) => (await client.get(name)).text());
  assert.deepEqual(await Promise.all(texts), ["a/early", "b/late", "newer"]);
});

test("Folder moves: replacing asks nothing if a trash keeps the file, or its content is the same", async () => {
  const { client, put } = await setUp();
  await client.rules.set({ folder: "kept/", keepVersionsDays: 1 });
  await put("a/f", "kept/f");
  await client.put("same/f", "a/f");
  for (const to of ["kept/", "same/"]) assert.deepEqual(await client.folders.consequences("a/", to), [], to);
});

test("Folder moves: a publication that stays and a link at the new name need consent, and the old links end", async () => {
  const { client, consenting, put, codesOf } = await setUp();
  await put("site/a", "shown/a", "private/a", "shared/a");
  await client.publish("site/");
  for (const folder of ["shown/", "shared/"]) await client.folderLinks.create({ folder, kind: "view" });

  assert.deepEqual(await codesOf(client.folders.move("site/", "old-site/")), ["publication-stays"]);
  assert.deepEqual(await codesOf(client.folders.move("private/", "shown/in/")), ["moved-under-link"]);
  assert.deepEqual(await codesOf(client.move("private/a", "shown/b")), ["moved-under-link"]);
  assert.deepEqual(await codesOf(client.move("shown/a", "shown/b")), []);
  assert.deepEqual(await codesOf(client.folders.move("shared/", "unshared/")), ["links-ended"]);
  await Array.fromAsync((await consenting.folders.move("shared/", "unshared/")).steps());
  assert.deepEqual(
    (await client.folderLinks.list()).map(({ folder }) => folder),
    ["shown/"],
  );
});

test("Folder moves: a batch refuses a move that the key may not make, and tells it of no link", async () => {
  const { client, endpoints, put } = await setUp();
  await put("shown/a", "private/a", "read/a", "own/a");
  await client.folderLinks.create({ folder: "shown/", kind: "view" });
  const { keyId, secret } = await client.addKey({
    can: "custom",
    rights: [
      { prefix: "shown/", actions: ["add"] },
      { prefix: "read/", actions: ["get"] },
      { prefix: "own/", actions: ["get", "put", "add", "delete"] },
    ],
  });
  const key = new DepositoClient({ endpoints, clientId: keyId, secret });
  const move = (...renames: [string, string][]) =>
    Array.fromAsync(
      key.editMany(renames.map(([name, to]) => ({ name, change: { name: to } }))),
      (result) => "error" in result && (result.error as DepositoProblem).slug,
    );

  assert.deepEqual(await move(["private/a", "shown/b"], ["read/a", "shown/c"]), ["file-not-found", "forbidden"]);
  assert.deepEqual(await move(["own/a", "shown/b"]), ["consent-required"]);
});

test("Folder moves: a move keeps the rights of its key, belongs to it, and ends with it", async () => {
  const { client, endpoints, put, names, look } = await setUp();
  await put("team/a/f", "team/b/f", "other/f");
  const { keyId, secret } = await client.addKey({ can: "write", folder: "team/" });
  const key = new DepositoClient({ endpoints, clientId: keyId, secret });
  await assert.rejects(key.folders.move("other/", "team/x/"), { slug: "forbidden" });
  await assert.rejects(key.folders.move("team/a/", "other/x/"), { slug: "forbidden" });
  await key.folders.move("team/a/", "team/c/");
  await assert.rejects(client.folders.move("team/a/", "team/d/"), /another request is moving team\/a\//);
  for (const _ of [1, 2]) await look();
  await key.folders.move("team/b/", "team/d/");
  await client.removeKey(keyId);
  for (const _ of [1, 2]) await look();

  assert.deepEqual(await names(), ["other/f", "team/b/f", "team/c/f"]);
  await client.folders.move("team/b/", "team/e/");
});

test("Folder moves: one user cannot take all of the client's moves", async () => {
  const { client, endpoints } = await setUp();
  const signIn = async (name: string) => {
    const secret = "a long password";
    await client.addUser({ name, password: secret, policies: ["readwrite"] });
    return new DepositoClient({ endpoints, clientId: name, secret });
  };
  const [ana, bob] = [await signIn("ana"), await signIn("bob")];
  for (let count = 0; count < 20; count++) await ana.folders.move(`ana/${count}/`, `ana/new-${count}/`);

  await assert.rejects(ana.folders.move("ana/20/", "ana/new-20/"), { slug: "limit-reached" });
  await bob.folders.move("bob/old/", "bob/new/");
});
