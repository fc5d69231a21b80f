import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { useCheapKeyDerivation } from "../../../support/cheap-key-derivation.ts";
import { environmentOf, runCommand } from "../../../support/run-deposito.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { Terminal } from "../../../support/terminal.ts";
import { startCliUser } from "../../support/cli-user.ts";

useCheapKeyDerivation();

const password = "a first password";

async function startOwner() {
  const owner = await startCliUser();
  const url = `http://127.0.0.1:${owner.api.port}`;
  const run = (line: string, input = "") => owner.run(line.split(" "), { input });
  return {
    ...owner,
    url,
    run,
    ana: (secret = password) => new DepositoClient({ endpoints: [url], clientId: "ana", secret }),
    addAna: (rights: string) => run(`user add ana --password-file - ${rights}`, `${password}\n`),
    rights: async () => (await run("user ls")).stdout.trimEnd().split(/ {2,}/).at(-1),
  };
}

test("user add: gives rights for each folder, and never prints a password that was chosen", async () => {
  const { addAna, ana, rights, run } = await startOwner();
  const added = await addAna(
    "--read photos --read music/ --write docs --add inbox --full x --allow delete=inbox --json",
  );
  assert.deepEqual([added.code, added.stdout.includes(password)], [0, false], added.stderr);
  assert.deepEqual((await rights())?.split(", ").sort(), [
    "full x/",
    "list,get,add,delete inbox/",
    "read music/",
    "read photos/",
    "write docs/",
  ]);
  await ana().put("docs/a", "");
  await assert.rejects(ana().put("photos/a", ""), { slug: "forbidden" });
  assert.match((await run("user add ana")).stderr, /hint: .*deposito user set/);
});

test("user add --admin, set --no-admin: an administrator manages users until demoted", async () => {
  const { addAna, ana, rights, run } = await startOwner();
  await addAna("--admin");
  await run("user set ana --read docs");
  assert.equal(await rights(), "administrator, read docs/");
  await ana().addUser({ name: "bob", password });
  assert.equal((await run("user set ana --no-admin")).code, 0);
  await assert.rejects(ana().removeUser("bob"), { slug: "forbidden" });
});

for (const line of ["user remove ana --force", "user set ana --disable", "user set ana --no-admin"])
  test(`${line}: is refused until an option removes or keeps the keys that she made`, async () => {
    for (const removes of [false, true]) {
      const { addAna, ana, run } = await startOwner();
      await addAna("--admin");
      await ana().addKey({ can: "write", admin: true, keyId: "script" });
      const refused = await run(line);
      assert.deepEqual([refused.code, (await ana().account()).fullAccess], [2, true]);
      assert.match(refused.stderr, /keep their access: script\n.*--remove-keys.*--keep-keys/);
      const { code, stderr } = await run(`${line} ${removes ? "--remove-keys" : "--keep-keys"}`);
      assert.equal(/were removed: script/.test(stderr), removes);
      assert.deepEqual([code, /^script .* ana$/m.test((await run("key ls")).stdout)], [0, !removes]);
    }
  });

test("user add: without a terminal, generates a password and shows it once", async () => {
  const { ana, run } = await startOwner();
  const { stdout, stderr } = await run("user add ana");
  assert.equal((await ana(/^password: (.+)$/m.exec(stdout)?.[1]).account()).user, "ana");
  assert.match(stderr, /no rights yet/);
  const renewed = JSON.parse((await run("user set ana --generate-password --json")).stdout);
  assert.equal((await ana(renewed.password).account()).user, "ana");
  assert.equal(JSON.parse((await run("user ls --json")).stdout).password, undefined);
  assert.equal((await run("user set ana --password")).code, 2);
});

test("user add: in a terminal, asks for the password twice", async (t) => {
  const { ana, environment } = await startOwner();
  for (const repeated of ["another password", password]) {
    const terminal = Terminal.open(t, ["user", "add", "ana"], { folder: temporaryFolder(t), environment });
    await terminal.waitFor("? Password");
    terminal.enter(password);
    await terminal.waitFor("? Repeat it");
    terminal.enter(repeated);
    assert.equal(await terminal.exited, repeated === password ? 0 : 2, terminal.text);
  }
  assert.equal((await ana().account()).user, "ana");
});

test("user add: a folder or an action that means nothing is refused", async () => {
  const { client, run } = await startOwner();
  for (const rights of ["--read ", "--read .", "--read /docs", "--allow get", "--allow get=", "--allow read=docs"])
    assert.equal((await run(`user add ana ${rights}`)).code, 2, rights);
  assert.deepEqual(await client.users(), []);
});

test("user set: replaces the rights on and inside the folders that it names, and keeps the rest", async () => {
  const { addAna, ana, rights, run } = await startOwner();
  await addAna("--write docs --full docs/own --write docs2 --add inbox");
  assert.equal((await run("user set ana --read docs --revoke inbox")).stderr, "");
  assert.deepEqual((await rights())?.split(", ").sort(), ["read docs/", "write docs2/"]);
  assert.equal((await run("user set ana --revoke dcos --disable")).code, 5);
  assert.equal((await run("user set ana")).code, 2);
  await ana().account();
  await run("user set ana --revoke / --read photos");
  assert.equal(await rights(), "read photos/");
});

test("user set: does not give back a right that was taken away while it ran", async (t) => {
  const { addAna, api, client, rights, run } = await startOwner();
  await addAna("--read secret");
  const { users } = api.service;
  const { set } = users;
  t.mock.method(users, "set").mock.mockImplementationOnce(async (...request) => {
    await client.setUser("ana", { rights: [] });
    return await set(...request);
  });
  const { code, stderr } = await run("user set ana --read docs");
  assert.deepEqual([code, /changed meanwhile/.test(stderr)], [5, true], stderr);
  await run("user set ana --read docs");
  assert.equal(await rights(), "read docs/");
});

test("user set: warns if a parent folder or a policy still allows more, and --revoke then fails", async () => {
  const { addAna, client, run } = await startOwner();
  await addAna("--add /");
  assert.match((await run("user set ana --read docs")).stderr, /^warning: in docs\/, .* this: add\./);
  await client.setUser("ana", { policies: ["readonly"] });
  const { code, stdout, stderr } = await run("user set ana --revoke /");
  assert.equal(code, 5);
  assert.match(stdout, /policy readonly$/m);
  assert.match(stderr, /^warning: in \/, .*get/);
});

test("user set, remove: a user is shut out until enabled, and removed only after a confirmation", async () => {
  const { addAna, ana, run } = await startOwner();
  await addAna("--read /");
  assert.match((await run("user set ana --disable")).stdout, /^ana +disabled .* read \/$/m);
  await assert.rejects(ana().account(), { slug: "unauthenticated" });
  await run("user set ana --enable");
  assert.equal((await run("user remove ana")).code, 2);
  await ana().account();
  assert.equal((await run("complete-words -- user remove a")).stdout, "ana\n");
  assert.equal((await run("user remove ana --force")).stdout, "removed  ana\n");
  const again = await run("user remove ana --force");
  assert.deepEqual([again.code, /hint: deposito user ls/.test(again.stderr)], [3, true]);
});

test("user password: a user who logged in by name changes it, and stays logged in", async (t) => {
  const { addAna, ana, run, url } = await startOwner();
  await addAna("--read /");
  const environment = { DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json"), LC_ALL: "pt" };
  const login = await runCommand(["login", url, "--user", "ana"], { ...environment, DEPOSITO_CLIENT_SECRET: password });
  assert.match(login.stdout, /^Você é o usuário ana /, login.stderr);
  const change = (input: string) => runCommand(["user", "password", "--password-file", "-"], environment, { input });

  assert.deepEqual([(await change("short")).code, (await change("a second password")).code], [1, 0]);

  assert.equal((await ana("a second password").account()).user, "ana");
  assert.equal((await runCommand(["ls"], environment)).code, 0);
  const refused = await runCommand(["user", "set", "ana", "--full", "/"], environment);
  assert.deepEqual([refused.code, /deposito user password/.test(refused.stderr)], [4, true]);
  assert.equal((await run("user password --generate-password")).code, 2, "a client's secret is no password");
});

test("user ls, set --sign-out, key ls: the operator sees a person from the provider by name, and ends their sessions", async () => {
  const { api, url } = await startOwner();
  const { service } = api;
  const { id, generatedSecret = "" } = await service.ensureRootKey(undefined);
  const run = async (line: string) => {
    const variables = environmentOf([url], { clientId: id, secret: generatedSecret });
    const { code, stdout, stderr } = await runCommand(line.split(" "), variables);
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };
  const identity = { issuer: "https://id.example", subject: "1", claims: { email: "ana@example.org" } };
  const person = await service.users.signInExternal({ ...identity, policyNames: ["readonly"], untilMs: Date.now() });
  await service.addKey(person, { label: "backup", can: "read", folder: "", endsAt: undefined });
  assert.match(await run("user ls"), new RegExp(`${person.publicId} +ana@example.org .*policy readonly`));
  assert.match(await run("key ls"), /backup .*ana@example.org/);
  const session = { clientId: person.publicId, fingerprint: person.sessionFingerprint };
  await service.authenticate(session);
  assert.match(
    await run(`user set ${person.publicId} --sign-out`),
    /ana@example.org have ended. Their keys and links to folders still work/,
  );
  await assert.rejects(service.authenticate(session), { code: "unauthenticated" });
  await run(`user remove ${person.publicId} --force`);
  assert.doesNotMatch(await run("key ls"), /backup/);
});
