import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import {
  connect as connectEncrypted,
  createServer as createEncryptedServer,
  getCACertificates,
  setDefaultCACertificates,
} from "node:tls";
import { Encryption, type PeerEncryption } from "../../../node/peers/transport/encryption.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { blobInfoOf, ok, PeerCluster, type TestNode } from "../support/nodes.ts";
import { atEnd, failsWith, neverAborted, rawServer, readAll, start } from "../support/pair.ts";
import { storeOne } from "../support/store-one.ts";
import { heartbeat } from "../support/streams.ts";

const bytes = Buffer.from("these words can be read by who listens ".repeat(10_000));

/** Starts n2 behind a proxy that records all traffic, and n1, which knows only the proxy's address. */
async function pairBehindProxy(encryption: { readonly n1: PeerEncryption; readonly n2: PeerEncryption }) {
  const cluster = new PeerCluster();
  cluster.add("n1");
  const holder = await start(cluster, "n2", { peerEncryption: encryption.n2 });
  const passed: Buffer[] = [];
  await behindProxy(cluster, holder, (chunk) => passed.push(chunk));
  const coordinator = await start(cluster, "n1", { peerEncryption: encryption.n1 });
  return {
    cluster,
    coordinator,
    holder,
    isReadable: () => Buffer.concat(passed).includes("can be read by who listens"),
  };
}

async function behindProxy(cluster: PeerCluster, node: TestNode, onBytes: (chunk: Buffer) => void): Promise<void> {
  const member = ok(cluster.members.get(node.id));
  const { port: target } = member.address;
  const { port } = await rawServer((near) => {
    const far = connect({ port: target, host: "127.0.0.1" });
    atEnd(() => far.destroy());
    const pass = (from: Socket, to: Socket) => {
      from.on("error", () => to.destroy());
      from.on("close", () => to.destroy());
      from.on("data", (chunk: Buffer) => {
        onBytes(chunk);
        to.write(chunk);
      });
    };
    pass(near, far);
    pass(far, near);
  });
  member.address = { host: "127.0.0.1", port };
}

/** Uses each path that carries file bytes or consensus frames once. */
async function useAll(coordinator: TestNode, holder: TestNode): Promise<void> {
  const client = coordinator.client();
  const info = blobInfoOf(bytes);
  const sink = await client.openSink(holder.id, info.blobId);
  await sink.write([bytes]);
  await sink.commit(info);
  const range = { start: 0, end: bytes.length };
  assert.deepEqual(await readAll(await client.readBlob(holder.id, info.blobId, range, neverAborted)), bytes);
  const small = bytes.subarray(0, 500);
  const smallInfo = blobInfoOf(small);
  await storeOne(client, holder.id, smallInfo, small);
  const whole = { start: 0, end: small.length };
  assert.deepEqual(await readAll(await client.readBlob(holder.id, smallInfo.blobId, whole, neverAborted)), small);
  await coordinator.events.until("connected");
  assert.ok(coordinator.streams.send(holder.id, heartbeat(1)));
  await holder.events.until("frame");
}

test("Encryption: large blobs, small blobs and frames are unreadable on the wire", async () => {
  const { coordinator, holder, isReadable } = await pairBehindProxy({ n1: "on", n2: "on" });
  await useAll(coordinator, holder);
  assert.equal(isReadable(), false);
});

test("Encryption: loopback connections are not encrypted by default", async () => {
  const { coordinator, holder, isReadable } = await pairBehindProxy({ n1: "auto", n2: "auto" });
  await useAll(coordinator, holder);
  assert.equal(isReadable(), true);
});

for (const [n1, n2] of [
  ["off", "on"],
  ["on", "off"],
  ["auto", "on"],
  ["on", "required"],
] as const) {
  test(`Encryption: a node with "${n1}" and one with "${n2}" work together`, async () => {
    const { coordinator, holder, isReadable } = await pairBehindProxy({ n1, n2 });
    await useAll(coordinator, holder);
    assert.equal(isReadable(), n1 !== "on");
  });
}

test("Encryption: a node that requires encryption refuses a plaintext caller and says why", async () => {
  const { cluster, coordinator, holder } = await pairBehindProxy({ n1: "off", n2: "required" });
  const info = blobInfoOf(bytes);
  await assert.rejects(coordinator.client().openSink(holder.id, info.blobId), (error: Error) => {
    assert.match(error.message, /only encrypted connections: set the caller's peerEncryption/);
    assert.doesNotMatch(error.message, /secret/, "the secret is not the cause");
    return failsWith("not-a-member")(error);
  });
  await assert.rejects(
    coordinator.client().hello(ok(cluster.members.get(holder.id)).address),
    /only encrypted connections/,
  );
});

test("Encryption: a caller with a different secret is refused, and the error mentions the secret", async () => {
  const { coordinator, holder } = await pairBehindProxy({ n1: "on", n2: "on" });
  const client = coordinator.client({ secret: "the secret of others" });
  const info = blobInfoOf(bytes);
  const refused = (error: Error) => {
    assert.match(error.message, /secret/);
    return failsWith("not-a-member")(error);
  };
  await assert.rejects(client.openSink(holder.id, info.blobId), refused);
  await assert.rejects(storeOne(client, holder.id, info, bytes), refused);
  assert.equal(holder.holder.blobs.size, 0);
});

test("Encryption: during a secret rotation, both secrets work in both directions", async () => {
  const cluster = new PeerCluster();
  const both = (secret: string, otherSecret: string) => ({ secret, otherSecret, peerEncryption: "required" as const });
  const previous = await start(cluster, "n1", both("the former secret", "the secret to come"));
  const next = await start(cluster, "n2", both("the secret to come", "the former secret"));
  await useAll(previous, next);
  await useAll(next, previous);
});

test("Encryption: a server that presents a trusted certificate instead of the secret is rejected", async () => {
  const { coordinator, holder, cluster } = await pairBehindProxy({ n1: "on", n2: "on" });
  const usual = getCACertificates("default");
  setDefaultCACertificates([certificate.cert]);
  atEnd(() => setDefaultCACertificates(usual));
  const server = createEncryptedServer(certificate);
  let isTrusted = false;
  server.on("secureConnection", () => (isTrusted = true));
  const { port } = await rawServer((socket) => server.emit("connection", socket));
  ok(cluster.members.get(holder.id)).address = { host: "127.0.0.1", port };
  await assert.rejects(coordinator.client().openSink(holder.id, blobInfoOf(bytes).blobId));
  assert.equal(isTrusted, false);
  const client = connectEncrypted({ port, host: "127.0.0.1" });
  atEnd(() => client.destroy());
  await once(client, "secureConnect"); // an ordinary TLS client accepts the certificate
});

test("Encryption: a TLS client without a key is refused", async () => {
  const { cluster, holder } = await pairBehindProxy({ n1: "on", n2: "on" });
  const { port } = ok(cluster.members.get(holder.id)).address;
  const socket = connectEncrypted({ port, host: "127.0.0.1", rejectUnauthorized: false });
  const ended = new Promise<string>((resolve) => {
    socket.on("secureConnect", () => resolve("connected"));
    socket.on("error", () => resolve("refused"));
  });
  assert.equal(await ended, "refused");
  socket.destroy();
});

test("Encryption: a TLS handshake times out even if bytes arrive, and an authenticated connection stays open", async () => {
  const clock = new ManualClock();
  const local = new Encryption({ secret: "the secret of this group", peerEncryption: "on" });
  const encrypted = local.createAcceptor((socket) => socket.pipe(socket), clock, 1_000);
  const { port, server } = await rawServer(encrypted);
  const member = local.connect({ host: "127.0.0.1", port });
  atEnd(() => member.destroy());
  const echo = async (text: string) => {
    member.write(text);
    assert.equal(String((await once(member, "data"))[0]), text);
  };
  await echo("here");
  const slow = connect({ port, host: "127.0.0.1" });
  atEnd(() => slow.destroy());
  await once(server, "connection");
  slow.write(Buffer.of(0x16, 3, 1, 2, 0)); // the header of a TLS record whose body never arrives
  clock.advance(1_000);
  await once(slow.resume(), "close");
  await echo("still here");
});

/** A self-signed certificate for 127.0.0.1. */
const certificate = {
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQghW9exuh09iwsPzqs
rm+fVG7ja/J5z4vh4O8r/jDCpuuhRANCAAR1djnbw6MnMk5UAqm5ojB4fHLtODyw
JDXs34OewT/WSXGcFcw6Su/tf4jBBRFZl590Maxcns+zi79hM0oh/Pgs
-----END PRIVATE KEY-----
`,
  cert: `-----BEGIN CERTIFICATE-----
MIIBkDCCATagAwIBAgIUcNvbfbTlM294zdXsTx7GBY6yoPowCgYIKoZIzj0EAwIw
FDESMBAGA1UEAwwJMTI3LjAuMC4xMCAXDTI2MTIyMDA3Mzg1OVoYDzIxMjYxMTI2
MDczODU5WjAUMRIwEAYDVQQDDAkxMjcuMC4wLjEwWTATBgcqhkjOPQIBBggqhkjO
PQMBBwNCAAR1djnbw6MnMk5UAqm5ojB4fHLtODywJDXs34OewT/WSXGcFcw6Su/t
f4jBBRFZl590Maxcns+zi79hM0oh/Pgso2QwYjAdBgNVHQ4EFgQU/pcXpOTBoSJe
vjUnEyDBwyv3AM0wHwYDVR0jBBgwFoAU/pcXpOTBoSJevjUnEyDBwyv3AM0wDwYD
VR0TAQH/BAUwAwEB/zAPBgNVHREECDAGhwR/AAABMAoGCCqGSM49BAMCA0gAMEUC
IQClQfkufqvYb6oQF08RbX6Rh3+REv/mVXsvJ4ijYp4WHwIgdZNUaKwoVEwOEH8K
VyC2wpGo5G441H9bcAy5jJiIecI=
-----END CERTIFICATE-----
`,
};
