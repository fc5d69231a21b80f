import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { request } from "node:http";
import { test } from "node:test";
import { scrapeTokenOf } from "../../../cli/mc/prometheus.ts";
import type { ClusterNodeJson } from "../../../client/index.ts";
import { basicOf } from "../../api/support/running-api.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { runDeposito } from "../../support/run-deposito.ts";
import { TestMachine } from "./support/test-machine.ts";

const three = ["d1", "d2", "d3"];

test("Disks: the same port reads and writes while each disk in turn is lost, and takes it back", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("d{1...3}");
  await machine.writeAndReadAll();
  for (const name of three) {
    await machine.settled(three);
    machine.unmount(name);
    await machine.logged(new RegExp(`${name} is not in use: it is empty or missing`));
    await machine.writeAndReadAll();
    assert.ok(!existsSync(machine.path(name)));
    machine.mount(name);
    await machine.logged(new RegExp(`${name} is in use again`));
  }
  assert.match(machine.server.stderr, /d1, \S+d2, \S+d3 are on one file system/);
  assert.equal(await machine.stop(), 0);
  assert.equal(machine.server.stdout.match(/ is ready/g)?.length, 1);
});

test("Disks: an empty mount point is left alone at the start, until it is marked as a new disk", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start(...three);
  await machine.writeAndReadAll();
  await machine.settled(three);
  const failed = machine.nodeId("d1");
  await machine.stop();
  machine.unmount("d1");
  mkdirSync(machine.path("d1"));

  writeFileSync(machine.path("quick.json"), JSON.stringify({ repair: { graceMs: 2000 } }));
  await machine.start("d1", "d3", "d2", "--config", "quick.json");
  await machine.logged(new RegExp(`d1 is not in use: .* run mkdir \\S+d1/.deposito, .* node remove ${failed}`));
  await machine.writeAndReadAll();
  assert.deepEqual(readdirSync(machine.path("d1")), []);
  const isReported = async () => (await machine.api("GET", "/v1/cluster")).includes('"disk-unused"');
  await machine.eventually("the status lists the unused disk", isReported);

  mkdirSync(machine.path("d1/.deposito"));
  await machine.logged(/d1 is in use again/);
  await machine.eventually("the problem ends", async () => !(await isReported()));
  await machine.api("DELETE", `/v1/cluster/nodes/${failed}`);
  await machine.settled(three);
  await machine.writeAndReadAll();
});

test("Disks: a single directory grows to four disks; a removed one stays out, and the first is not special", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("d1");
  await machine.writeAndReadAll();
  await machine.stop();
  await machine.start("d2", "d1", "d3");
  await machine.settled(three);
  await machine.stop();
  await machine.start(...three, "d4");
  await machine.settled([...three, "d4"]);

  await machine.api("DELETE", `/v1/cluster/nodes/${machine.nodeId("d1")}`);
  await machine.logged(/d1 is not in use: its node n1 was removed from the cluster/);
  await machine.settled(["d2", "d3", "d4"]);
  await machine.writeAndReadAll();
  assert.equal(await machine.stop(), 0);
  await machine.start("d2", "d3", "d4");
  await machine.writeAndReadAll();
});

test("Disks: a crashed node is restarted, a frozen one is passed over, and none outlives the supervisor", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start(...three);
  await machine.settled(three);
  process.kill(machine.pid("d1"), "SIGKILL");
  await machine.writeAndReadAll();
  await machine.logged(/d1 is not in use: its node exited with SIGKILL.*d1 is in use again/s);

  await machine.settled(three);
  const frozen = machine.pid("d2");
  process.kill(frozen, "SIGSTOP");
  try {
    await machine.writeAndReadAll();
  } finally {
    // After 30 s the supervisor has killed it.
    if (!machine.server.stderr.includes("has not responded")) process.kill(frozen, "SIGCONT");
  }
  assert.equal(await machine.stop("SIGKILL"), null);
});

test("Disks: an upload in flight at SIGTERM is finished, and the next start changes the root password", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start(...three);
  await machine.settled(three);
  const body = "x".repeat(200_000);
  const headers = { ...machine.signedHeaders("PUT", "/files/late", body), expect: "100-continue" };
  const upload = request({ host: "127.0.0.1", port: machine.s3Port, method: "PUT", path: "/files/late", headers });
  await once(upload, "continue");

  const exited = machine.stop();
  await machine.eventually(
    "the port is closed",
    async () => (await machine.send(machine.apiPort, "GET", "/livez", {})).status === 0,
  );
  const [response] = await once(upload.end(body), "response");
  response.resume();
  assert.equal(response.statusCode, 200);
  assert.equal(await exited, 0);

  machine.rootKey = { ...machine.rootKey, secret: "another-password" };
  await machine.start(...three);
  await machine.eventually("the new password reads the file", async () => {
    const signed = machine.signedHeaders("GET", "/files/late");
    const { status, text } = await machine.send(machine.s3Port, "GET", "/files/late", signed);
    // The new password gets 403 until the cluster has stored it.
    if ([0, 403, 503].includes(status)) return false;
    assert.deepEqual([status, text], [200, body]);
    return true;
  });
  assert.doesNotMatch(machine.server.stderr, /is not in use: (?!it does not respond)/);
});

test("Disks: with TLS every node serves, and one scrape has the metrics of all", { skip: lacksOpenssl }, async (t) => {
  const machine = await TestMachine.create(t);
  const authority = new TestAuthority(machine.folder);
  const { certificate, key } = authority.issue();
  mkdirSync(machine.path("certs"));
  copyFileSync(certificate, machine.path("certs/public.crt"));
  copyFileSync(key, machine.path("certs/private.key"));
  machine.ca = readFileSync(authority.caFile, "utf8");
  await machine.start("d1", "d2", "--certs-dir", "certs");
  await machine.writeAndReadAll();

  const ids = [machine.nodeId("d1"), machine.nodeId("d2")];
  const reached = new Set<string>();
  await machine.eventually("both nodes have responded", async () => {
    return reached.add(JSON.parse(await machine.api("GET", "/livez")).node).size === 2;
  });
  const { clientId: accessKey, secret: secretKey } = machine.rootKey;
  const headers = { authorization: `Bearer ${scrapeTokenOf({ accessKey, secretKey })}` };
  await machine.eventually("a scrape of each port has both nodes", async () => {
    const ofMinio = await machine.send(machine.s3Port, "GET", "/minio/v2/metrics/node", headers);
    const pages = [await machine.api("GET", "/metrics"), ofMinio.text];
    return pages.every((page) => ids.every((id) => page.includes(`deposito_raft_is_leader{disk="${id}"}`)));
  });
});

test("Disks: a wrong set of directories is refused before anything is written", async (t) => {
  const machine = await TestMachine.create(t);
  for (const name of ["a", "other"]) {
    await machine.start(name);
    await machine.stop();
  }
  cpSync(machine.path("a"), machine.path("copy"), { recursive: true });
  symlinkSync(machine.path("a"), machine.path("link"));
  mkdirSync(machine.path("minio/.minio.sys"), { recursive: true });
  writeFileSync(machine.path("file"), "");

  assert.match(await machine.refusal("new", "a", "link"), /a and \S+link are the same directory/);
  assert.match(await machine.refusal("a", "link/new"), /link\/new is inside \S+a:/);
  assert.match(await machine.refusal("new", "a", "copy"), /both hold the node n1, so one is a copy/);
  assert.match(await machine.refusal("new", "a", "other"), /belong to different clusters/);
  assert.match(await machine.refusal("a", "minio"), /a holds a store of deposito, and MinIO's data is imported/);
  assert.match(await machine.refusal("new", "file"), /file cannot be read .* no new cluster is created/);
  assert.ok(!existsSync(machine.path("new")) && !existsSync(machine.path("a/new")));
});

test("Disks: one that hangs or cannot be read does not stop a member, and the server exits when no disk is left", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("d1");
  await machine.stop();
  writeFileSync(machine.path("file"), "");
  // Opening a pipe that has no writer blocks forever.
  mkdirSync(machine.path("hung/.deposito"), { recursive: true });
  execFileSync("mkfifo", [machine.path("hung/.deposito/server.json")]);
  await machine.start("hung", "file", "d1");
  await machine.logged(/hung is not in use: it does not respond/);
  await machine.writeAndReadAll();

  machine.unmount("d1");
  assert.equal(await machine.server.exited(), 1);
  assert.match(
    machine.server.stderr,
    /^deposito: no disk can run\. \S+hung: .*; \S+file: .* is not a directory.*; \S+d1: /m,
  );
});

test("Disks: one invitation admits all disks of a machine, and the token may stay in the command", async (t) => {
  const [first, second] = [await TestMachine.create(t), await TestMachine.create(t)];
  await first.start("d1", "--machine", "first");
  const { token } = JSON.parse(await first.api("POST", "/v1/cluster/invitations"));
  const command = ["d1", "d2", "--machine", "second", "--join", token];
  await second.start(...command);
  await second.eventually("the cluster has three nodes", async () => {
    const { nodes } = JSON.parse(await second.api("GET", "/v1/cluster"));
    const up = nodes.filter(({ state }: ClusterNodeJson) => state === "up");
    return String(up.map(({ machine }: ClusterNodeJson) => machine).sort()) === "first,second,second";
  });
  await second.writeAndReadAll();
  await second.stop();
  await second.start(...command);
  await second.writeAndReadAll();
});

test("Disks: of two disks, the survivor of the voter's loss is restored from its own metadata", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start("d1", "d2");
  await machine.settled(["d1", "d2"], 1);
  await machine.writeAndReadAll();
  await machine.settled(["d1", "d2"], 1);
  machine.unmount("d1");
  await machine.eventually("the survivor reports why it cannot serve", async () => {
    return /leader/.test((await machine.send(machine.apiPort, "GET", "/readyz", {})).text);
  });
  await machine.stop();

  for (const command of ["backup d2 --offline --out survivor", "restore d2 --from survivor --replace"]) {
    const { code, stderr } = await runDeposito(command.split(" "), {}, machine);
    assert.equal(code, 0, stderr);
  }
  await machine.start("d1", "d2");
  await machine.settled(["d1", "d2"], 1);
  await machine.writeAndReadAll();
});

test("Disks: wrong guesses do not lock out a program that has signed in through another disk", async (t) => {
  const machine = await TestMachine.create(t);
  await machine.start(...three);
  await machine.settled(three);
  const send = async (agent: string, secret = machine.rootKey.secret) => {
    const headers = { authorization: basicOf(machine.rootKey.clientId, secret), "user-agent": agent };
    return (await machine.send(machine.apiPort, "GET", "/v1/clients/me", headers)).status;
  };
  assert.equal(await send("backup-job"), 200);
  let guesses = 0;

  for (let round = 0; round < 2 * three.length; round++) {
    // Connections go to the disks in turn, so this ends when all of them have used up the budget.
    for (let refused = 0; refused < 2 * three.length;)
      refused = (await send(`guesser-${guesses++}`, "wrong password")) === 429 ? refused + 1 : 0;
    assert.equal(await send("backup-job"), 200);
  }
});

test("Disks: a disk that a supervisor of another release starts is refused, and founds no server", async (t) => {
  const machine = await TestMachine.create(t);
  machine.variables = { DEPOSITO_DISK_PROCESS: "1" };
  const refusal = await machine.refusal("d1");
  assert.equal(existsSync(machine.path("d1/.deposito")), false);
  assert.match(refusal, /was installed while another release was running: restart the server/);
});
