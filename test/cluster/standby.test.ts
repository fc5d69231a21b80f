/** A server and its standby, as real processes and through the commands. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, OperatorClient } from "../../client/index.ts";
import { readLoan } from "../../node/server/lend/loan.ts";
import { testEncryptionKey } from "../support/cluster-options.ts";
import { environmentOf, runDeposito, startDeposito } from "../support/run-deposito.ts";
import { ServerProcess } from "../support/server-process.ts";
import { until } from "../support/until.ts";

const root = { clientId: "admin", secret: "a long password" };
const variables = { DEPOSITO_ROOT_USER: root.clientId, DEPOSITO_ROOT_PASSWORD: root.secret };

const addressesOf = ({ host, ports }: ServerProcess) =>
  Object.entries({ address: ports.s3, "console-address": ports.api, "peer-address": ports.peer }).map(
    ([flag, port]) => `--${flag}=${host}:${port}`,
  );
const isReady = ({ apiUrl }: ServerProcess) =>
  fetch(`${apiUrl}/readyz`).then(
    ({ ok }) => ok,
    () => false,
  );

/** A machine with ports for a server and for `deposito lend`. */
async function newMachine(t: TestContext) {
  const [server, lender] = [await ServerProcess.create(t), await ServerProcess.create(t)];
  const folder = fs.mkdtempSync(join(tmpdir(), "deposito-standby-"));
  const started: ReturnType<typeof startDeposito>[] = [];
  t.after(async () => {
    for (const { child } of started) child.kill("SIGKILL");
    await Promise.all([server.stop("SIGKILL"), ...started.map(({ ended }) => ended)]);
    fs.rmSync(folder, { recursive: true });
  });
  const launch = async (at: ServerProcess, args: readonly string[], environment = {}) => {
    const process = startDeposito(t, [...args, ...addressesOf(at)], environment);
    started.push(process);
    const details = async () => (process.child.exitCode === null ? "" : JSON.stringify(await process.ended));
    await until("it is ready", () => isReady(at), { hasEnded: () => process.child.exitCode !== null, details });
    return process;
  };
  const [data, lent] = [join(folder, "data"), join(folder, "lent")];
  const endpoints = [server.apiUrl];
  return {
    server,
    folder,
    data,
    lent,
    client: new DepositoClient({ endpoints, ...root }),
    operator: new OperatorClient({ endpoints, ...root }),
    run: (args: readonly string[], more = {}) => runDeposito(args, { ...environmentOf(endpoints, root), ...more }),
    lend: (quota = "1GiB") => launch(lender, ["lend", lent, "--quota", quota]),
    takeOver: (key: string, directory: string, ...flags: string[]) =>
      launch(server, ["take-over", lent, directory, ...flags, "--"], { DEPOSITO_RECOVERY_KEY: key }),
  };
}
type Machine = Awaited<ReturnType<typeof newMachine>>;

/** Returns what the command has printed. */
async function addLent(serving: Machine, lending: Machine, name: string, ...flags: string[]): Promise<string> {
  const { url, keyId, secret } = readLoan(lending.lent);
  const key = { AWS_ACCESS_KEY_ID: keyId, AWS_SECRET_ACCESS_KEY: secret };
  const added = await serving.run(["remote", "add", name, url, ...flags], key);
  assert.equal(added.code, 0, added.stderr);
  return added.stdout;
}

/** Returns the recovery key. */
async function addStandby(serving: Machine, standby: Machine, name: string): Promise<string> {
  const printed = await addLent(serving, standby, name, "--standby", "--no-protect");
  return /recovery key: (.*)/.exec(printed)?.[1] ?? assert.fail(printed);
}

async function startPair(t: TestContext, quota?: string) {
  const [first, second] = [await newMachine(t), await newMachine(t)];
  const [lender] = await Promise.all([second.lend(quota), first.server.start([first.data], { variables })]);
  await first.client.put("early", "early");
  return { first, second, lender, key: await addStandby(first, second, "second") };
}

/** A second address for the server at `url`. */
async function relayTo(t: TestContext, url: string) {
  const { hostname, port } = new URL(url);
  const relay = net.createServer((from) => pipeline(from, net.connect(Number(port), hostname), from, () => undefined));
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const close = () => void relay.close();
  t.after(close);
  return { url: `http://127.0.0.1:${(relay.address() as net.AddressInfo).port}`, close };
}

const textOf = async ({ client }: Machine, name: string) => await (await client.get(name)).text();
const codesOf = async ({ operator }: Machine) => (await operator.cluster()).problems?.map(({ code }) => code) ?? [];

test("Standby: it takes over from a dead server, which steps aside at its next start and keeps its last files", async (t) => {
  const { first, second, lender, key } = await startPair(t);
  lender.child.kill("SIGKILL");
  await first.server.stop("SIGKILL");
  await first.server.start([first.data]);
  await first.client.put("during the outage", "caught up");
  const storedMs = Date.now();
  const again = await second.lend();
  await until("the standby shows a later point", async () => {
    const shown = await runDeposito(["lend", second.lent, "--show", "--json"], {});
    await delay(1000);
    return Date.parse((JSON.parse(shown.stdout) as { newestPoint?: string }).newestPoint ?? "") > storedMs;
  });
  const { version } = await first.client.stat("early");
  again.child.kill("SIGSTOP");
  const lateAt = new Date().toISOString();
  await first.client.put("late", "late");
  await first.server.stop("SIGKILL");
  again.child.kill("SIGCONT");

  const declined = await runDeposito(["take-over", second.lent, second.data], { DEPOSITO_RECOVERY_KEY: key });
  assert.equal(declined.code, 2);
  assert.match(declined.stdout, /since then will be lost/);
  assert.equal(fs.existsSync(join(second.data, ".deposito", "data")), false);
  await second.takeOver(key, second.data, "--force");
  assert.equal(await textOf(second, "during the outage"), "caught up");
  assert.equal((await second.client.stat("early")).version, version);
  assert.equal((await second.operator.remotes.completeBackup("second")).kind, "point");
  assert.equal((await second.operator.cluster()).backup?.sharesDisk, true);
  assert.ok((await codesOf(second)).includes("remote-shares-machine"));
  await assert.rejects(second.operator.remotes.set("second", { standby: true }), /on another machine/);

  first.server.launch([first.data]);
  assert.notEqual(await first.server.exited(), 0);
  assert.doesNotMatch(first.server.stdout, /is ready/);
  again.child.kill("SIGKILL");
  first.server.launch([first.data]);
  await first.server.exited();
  assert.match(first.server.stderr, /standby has taken over.*deposito export/);
  const saved = join(first.folder, "saved");
  const exported = await runDeposito(["export", first.data, "--to", saved, "--changed-since", lateAt], {});
  assert.equal(exported.code, 0, exported.stderr);
  assert.deepEqual(fs.readdirSync(saved), ["late"]);
});

test("Lent disk: export and restore read its directory, running or stopped, and it stays the backup", async (t) => {
  const { first, second, lender, key } = await startPair(t);
  const large = randomBytes(20 << 20);
  await first.client.put("large", large);
  await first.operator.remotes.completeBackup("second");
  await first.server.stop("SIGKILL");
  const fromDisk = async (...args: string[]) => {
    const { code, stdout, stderr } = await runDeposito([...args, "--from-remote", second.lent], {
      DEPOSITO_RECOVERY_KEY: key,
    });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const assertExports = async (folder: string) => {
    const to = join(second.folder, folder);
    await fromDisk("export", "--to", to);
    assert.equal(fs.readFileSync(join(to, "early"), "utf8"), "early");
    assert.ok(large.equals(fs.readFileSync(join(to, "large"))));
  };
  const changeTimes = () =>
    fs
      .readdirSync(second.lent, { recursive: true, encoding: "utf8" })
      .map((name) => fs.statSync(join(second.lent, name)).ctimeMs);

  await assertExports("running");
  lender.child.kill("SIGKILL");
  await lender.ended;
  const before = changeTimes();
  await assertExports("stopped");
  const printed = await fromDisk("restore", second.data, "--take-over");

  assert.deepEqual(changeTimes(), before);
  assert.ok(printed.includes(`deposito lend ${second.lent} --address 127.0.0.1:`), printed);
  await second.lend();
  await second.server.start([second.data]);
  assert.equal(await textOf(second, "early"), "early");
  assert.equal((await second.operator.remotes.completeBackup("second")).kind, "point");
  assert.ok((await codesOf(second)).includes("remote-shares-machine"));
});

test("Standby: a rehearsal harms nothing, and a planned move tells of gaps, links and a missing key", async (t) => {
  const [first, second] = [await newMachine(t), await newMachine(t)];
  const withKey = { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey };
  await Promise.all([second.lend(), first.server.start([first.data], { variables: { ...variables, ...withKey } })]);
  await first.client.put("early", "early");
  const recovery = { DEPOSITO_RECOVERY_KEY: await addStandby(first, second, "second") };
  const prepare = (directory: string, more: object, ...flags: string[]) =>
    runDeposito(["take-over", second.lent, directory, "--no-start", ...flags], { ...recovery, ...more });
  assert.match((await first.run(["status"])).stdout, /second +\w+, standby/);

  const rehearsal = join(second.folder, "rehearsal");
  const rehearsed = await prepare(rehearsal, withKey, "--read-only", "--json");
  assert.equal(rehearsed.code, 0, rehearsed.stderr);
  assert.partialDeepStrictEqual(JSON.parse(rehearsed.stdout), { isRehearsal: true, files: 1, missing: { count: 0 } });
  await second.server.start([rehearsal], { variables: withKey });
  assert.equal(await textOf(second, "early"), "early");
  await second.server.stop("SIGKILL");
  // A start looks for a successor first.
  await first.server.stop("SIGKILL");
  await first.server.start([first.data], { variables: withKey });

  assert.equal((await first.run(["remote", "hand-over", "second"])).code, 0);
  const keyless = await prepare(join(second.folder, "keyless"), {});
  assert.equal(keyless.code, 0, keyless.stderr);
  assert.match(keyless.stderr, /needs the encryption key/);
  const planned = await prepare(second.data, withKey);
  assert.equal(planned.code, 0, planned.stderr);
  assert.match(planned.stdout, /Share links.* end.*the old one stops/s);
  assert.doesNotMatch(planned.stdout, /revoked|lost|export/);

  await first.operator.remotes.set("second", { handOver: false });
  await first.run(["rule", "set", "scratch/", "--remote", "none", "--force"]);
  await first.client.put("scratch/file", "opts out");
  await first.operator.remotes.completeBackup("second");
  const show = async () => (await runDeposito(["lend", second.lent, "--show"], {})).stdout;
  await until("the standby shows the gap", async () => /point is of.*lacks files/s.test(await show()));
});

test("Standby: a hand-over does not leave behind a file that is too large for the standby", async (t) => {
  const { first } = await startPair(t, "40MiB");
  await first.client.put("video", Buffer.alloc(41 << 20));
  await until("the file is named", async () => (await codesOf(first)).includes("remote-refuses-files"));

  const { code, stderr } = await first.run(["remote", "hand-over", "second"]);

  assert.equal(code, 6, stderr);
  assert.ok(!(await codesOf(first)).includes("handing-over"));
});

test("Standby: no promotion ends a hand-over, or shortens the history in silence", async (t) => {
  const { first } = await startPair(t);
  const { remotes, mirrors } = first.operator;
  const disk = join(first.folder, "usb");
  assert.equal((await first.run(["remote", "add", "usb", disk, "--mirror", "--limit-rate", "1", "-f"])).code, 0);
  await assert.rejects(mirrors.promote("usb"), /no longer stand by/);
  const endpoints = [first.server.apiUrl];
  await new OperatorClient({ endpoints, ...root, confirm: () => true }).mirrors.promote("usb");

  const refused = await first.run(["remote", "hand-over", "second"]);
  assert.equal(refused.code, 5, refused.stderr);
  assert.match(refused.stderr, /promote usb --cancel/);

  await mirrors.remove("usb");
  await first.run("remote set second --no-standby --history off --keep-backups 3 --backup-every 1d -f".split(" "));
  await first.client.put("later", "later");
  await remotes.completeBackup("second");
  const promoted = await first.run(["remote", "promote", "second", "--standby"]);
  assert.match(promoted.stderr, /will be deleted.*--force/s);
});

test("Standby: a move there and back under load loses no acknowledged write and no history, and can be cancelled", async (t) => {
  const { first, second, key } = await startPair(t);
  const acknowledged: string[] = [];
  const authorization = `Basic ${btoa(`${root.clientId}:${root.secret}`)}`;
  const put = async ({ server }: Machine, name: string) =>
    (await fetch(`${server.apiUrl}/v1/files/${name}`, { method: "PUT", body: name, headers: { authorization } }))
      .status;
  const handOver = async (from: Machine, name: string) => {
    const load = [1, 2].map(async () => {
      for (;;) {
        const file = crypto.randomUUID();
        const status = await put(from, file);
        if (status === 503) return;
        assert.equal(status, 201);
        acknowledged.push(file);
        await delay(25);
      }
    });
    const [{ code, stderr }] = await Promise.all([from.run(["remote", "hand-over", name]), ...load]);
    assert.equal(code, 0, stderr);
  };

  await first.operator.remotes.set("second", { handOver: true });
  await first.server.stop("SIGKILL");
  await first.server.start([first.data]);
  assert.deepEqual([await put(first, "refused"), await textOf(first, "early")], [503, "early"]);
  assert.ok((await codesOf(first)).includes("handing-over"));
  assert.equal((await first.run(["remote", "hand-over", "second", "--cancel"])).code, 0);
  assert.equal(await put(first, "accepted"), 201);

  const optedOut = await first.run(["rule", "set", "scratch/", "--remote", "none", "--force"]);
  assert.equal(optedOut.code, 0, optedOut.stderr);
  await first.client.put("scratch/file", "opts out");
  const lacking = await first.run(["remote", "hand-over", "second"]);
  assert.deepEqual([lacking.code, /lacks files/.test(lacking.stderr), await put(first, "still")], [6, true, 201]);
  await first.client.remove("scratch/file");

  // The history keeps the first point, which has this file.
  await first.client.remove("early");
  const promote = async (on: Machine, from: string, to: string) => {
    // This only spares the promotion its wait of 150 s, which it has for each of the two stores.
    for (const name of [from, to]) await on.operator.remotes.set(name, { takeOver: true });
    const { code, stderr } = await on.run(["remote", "promote", to, "--standby"]);
    assert.equal(code, 0, stderr);
  };

  await handOver(first, "second");
  // This address works only until the way back, like 127.0.0.1 on a real machine.
  const local = await relayTo(t, readLoan(second.lent).url);
  const successor = await second.takeOver(key, second.data, "--lender", local.url);
  await first.server.exited();
  assert.match(first.server.stderr, /standby has taken over/);

  await first.lend();
  await addLent(second, first, "first", "--mirror");
  await promote(second, "second", "first");
  await handOver(second, "first");
  await first.takeOver(key, join(first.folder, "new"));
  assert.match((await successor.ended).stderr, /standby has taken over/);
  local.close();
  assert.ok(acknowledged.length > 4);
  const reverted = await first.run(["revert", "early", "--from-backup"]);
  assert.equal(reverted.code, 0, reverted.stderr);
  for (const name of [...acknowledged, "early", "accepted"]) assert.equal(await textOf(first, name), name);
  assert.ok(!(await codesOf(first)).includes("remote-contested"));
  await promote(first, "first", "second");

  await second.server.start([second.data, "--separate"]);
  await until("a separate server takes changes again", async () => (await put(second, "separate")) === 201);
});
