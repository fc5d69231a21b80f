import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import type { ClusterId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createGuestServer } from "../../../node/peers/invitations/guest-messages.ts";
import { answerInquiries, type InquiryAnswer } from "../../../node/peers/invitations/inquiry.ts";
import { formatToken, InvitationKeys, invitationIdBytes } from "../../../node/peers/invitations/token.ts";
import type { ServerFlags } from "../../../node/server/flags.ts";
import { locateMachine, type Surroundings } from "../../../node/server/peer-list/locate-machine.ts";
import { nextStep } from "../../../node/server/peer-list/next-step.ts";
import { readServerSettings } from "../../../node/server/settings/server-settings.ts";
import { InProcessServer, rootVariables, secrets } from "../in-process-server.ts";

const root = { MINIO_ROOT_USER: "admin", MINIO_ROOT_PASSWORD: "a password" };
const read = (line: string, flags: ServerFlags = {}, variables: NodeJS.ProcessEnv = root) =>
  readServerSettings(line.split(" "), flags, variables);

test("List of peers: ranges, separate arguments and MINIO_VOLUMES give the same machines, in any order", () => {
  const machines = ["a1", "a2"].map((host) => ({ host, port: 9000, peerPort: 19_000, directories: ["/d1", "/d2"] }));
  for (const line of ["http://a{1...2}/d{1...2}", "http://A2:9000/d{1...2} http://a1/d1 http://a1:9000/d2"]) {
    assert.deepEqual(read(line).peerList?.machines, machines, line);
    assert.deepEqual(read("/data", {}, { ...root, MINIO_VOLUMES: `"${line}"` }).peerList?.machines, machines, line);
  }
  const moved = read("http://[::1]:80/d http://b:90/d", { address: ":80", peerAddress: ":7000" }).peerList?.machines;
  assert.deepEqual(
    moved?.map(({ host, peerPort }) => `${host} ${peerPort}`),
    ["::1 7000", "b 7010"],
  );
});

test("List of peers: what cannot work is refused with its cause", () => {
  for (const [line, variables, cause] of [
    ["http://a{1...3}/d", {}, /need the same root key/],
    ["http://a{1...3}/d", { ...root, DEPOSITO_JOIN_SECRET: "short" }, /16 characters/],
    ["/data", { DEPOSITO_JOIN_SECRET: "sixteen characters" }, /is for a list of machines/],
    ["http://a{1...3}:9100/d", root, /give --address/],
    ["http://a/d http://b:60000/d", root, /peer port of b:60000 would be 70000/],
    ["https://a{1...3}/d", root, /has no certificate/],
    ["http://a{1...3}:9000", root, /not the URL of a directory/],
    ["http://a/d /data", root, /\/data is not the URL/],
    ["http://:9000/d", root, /has no host/],
    ["http://admin:secret@a/d", root, /^(?!.*secret).*has a user/],
  ] as const)
    assert.throws(() => read(line, {}, variables), cause, line);
});

async function locate(line: string, names: Record<string, string[]>, flags: ServerFlags = {}, hostName = "other") {
  const surroundings: Surroundings = {
    hostName,
    // Each lookup takes the next address of a name, and the last one stays.
    addressesOf: async (host) => {
      const address = (names[host]?.length ?? 0) > 1 ? names[host]?.shift() : (names[host]?.[0] ?? host);
      return address ? [address] : [];
    },
    isOwn: async (address) => address.startsWith("127."),
  };
  const clock = { ...systemClock, after: (_: number, run: () => void) => systemClock.after(0, run) };
  const { advertise, directories } = await locateMachine(
    read(line, flags),
    { clock, logger: silentLogger },
    surroundings,
  );
  return `${advertise} ${directories.join()}`;
}

test("List of peers: a machine finds itself by --advertise, its host name, or a name that resolves to it", async () => {
  const line = "http://s-1.nodes/a http://s-10.nodes/b";
  const stale = { "s-1.nodes": ["192.0.2.1"], "s-10.nodes": ["192.0.2.2"] };
  assert.equal(await locate(line, stale, { advertise: "s-10.nodes" }), "s-10.nodes /b");
  assert.equal(await locate(line, stale, {}, "s-1"), "s-1.nodes /a");
  assert.equal(await locate(line, { "s-1.nodes": [""], "s-10.nodes": ["", "", "127.0.0.1"] }), "s-10.nodes /b");
  assert.equal(await locate("http://127.0.0.{1...3}/d", {}, { address: "127.0.0.2:9000" }), "127.0.0.2 /d");
  await assert.rejects(locate(line, stale), /this machine is none of/);
  await assert.rejects(locate("http://127.0.0.{1...2}/d", {}), /all lead to this machine/);
});

test("List of peers: only the first machine founds, and only if every other one says that it is blank", () => {
  const list = ["a", "b", "c"];
  const blank = (machine: string, its = list): InquiryAnswer => ({ type: "blank", machine, list: its });
  const stepOf = (self: string, c: InquiryAnswer, mayFound = true) =>
    nextStep(
      self,
      list,
      new Map([
        ["a", blank("a")],
        ["b", blank("b")],
        ["c", c],
      ]),
      mayFound,
    ).type;
  assert.equal(stepOf("a", blank("c")), "found");
  assert.equal(stepOf("b", { type: "invitation", token: "dep1" }, false), "join");
  for (const step of [
    stepOf("b", blank("c")),
    stepOf("a", blank("c"), false),
    stepOf("a", blank("b")),
    stepOf("a", blank("c", ["a", "c"])),
    stepOf("a", { type: "wait", reason: "it is silent" }),
  ])
    assert.equal(step, "wait");
});

/** The answer of a member of a new cluster, whose peer port is `port`. */
function invitation(port = 19_000): InquiryAnswer {
  const terms = { clusterId: randomUUID() as ClusterId, id: "00".repeat(invitationIdBytes), expiresAtMs: Date.now() };
  const addresses = [{ host: "127.0.0.1", port }];
  return { type: "invitation", token: formatToken({ ...new InvitationKeys(secrets).issue(terms), addresses }) };
}

test("List of peers: a blank machine does not choose between two stores", () => {
  const stepOf = (a: InquiryAnswer, b: InquiryAnswer) =>
    nextStep("c", ["a", "b", "c"], new Map(Object.entries({ a, b })), true);
  const one = invitation();
  assert.equal(stepOf(one, one).type, "join");
  assert.match(JSON.stringify(stepOf(one, invitation())), /"wait".*different stores \(a; b\)/);
});

test("List of peers: a machine stays live while the member that has invited it does not answer", async (t) => {
  const [blank, member] = [await InProcessServer.create(t), await InProcessServer.create(t)];
  const silent = createServer().listen(0, "127.0.0.1");
  t.after(() => silent.close());
  await once(silent, "listening");
  const secret = blank.settings(rootVariables(), {}, [blank.listedUrl]).peerList?.secret?.text ?? "";
  const answer = invitation((silent.address() as AddressInfo).port);
  const { server, close } = createGuestServer(answerInquiries(secret, async () => answer));
  t.after(close);
  await once(server.listen(member.peer), "listening");
  const redeeming = once(silent, "connection");

  await blank.launch([blank, member]);

  const [socket] = (await redeeming) as [Socket];
  const status = await blank.statusOf(`${blank.apiUrl}/livez`).catch(() => "refused");
  silent.close();
  socket.destroy();
  assert.equal(status, 200);
});
