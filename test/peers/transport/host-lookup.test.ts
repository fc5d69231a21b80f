import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { mock, test } from "node:test";
import { Encryption } from "../../../node/peers/transport/encryption.ts";
import { dial as dialNode } from "../../../node/peers/transport/handshake.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { ok, PeerCluster, secret } from "../support/nodes.ts";
import { atEnd, handshakeOf, neverAborted, rawServer, start } from "../support/pair.ts";

type Answer = (error: Error | null, addresses: readonly dns.LookupAddress[]) => void;

test("Host names: concurrent dials of one host share a slow DNS lookup", async () => {
  const { port } = await rawServer((socket) => socket.end());
  const asked: { readonly host: string; readonly answer: Answer }[] = [];
  mock.method(dns, "lookup", (host: string, _: unknown, answer: Answer) => void asked.push({ host, answer }));
  atEnd(() => mock.restoreAll());
  const encryption = new Encryption({ secret: "the secret of this group", peerEncryption: "off" });
  const dial = (host: string) => {
    const socket = encryption.connect({ host, port });
    atEnd(() => socket.destroy());
    return socket;
  };
  const names = () => asked.map(({ host }) => host);

  dial("n2.test").destroy(); // the dial timed out, but its lookup is still pending
  const [again, other] = [dial("n2.test"), dial("n3.test")];
  assert.deepEqual(names(), ["n2.test", "n3.test"]);

  const connected = Promise.all([once(again, "connect"), once(other, "connect")]);
  for (const { answer } of asked) answer(null, [{ address: "127.0.0.1", family: 4 }]);
  await connected;
  dial("n2.test"); // its address may have changed since
  assert.deepEqual(names(), ["n2.test", "n3.test", "n2.test"]);
});

test("Host names: a node is reachable even if each lookup takes five seconds because the first name server is down", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const { id: to } = await start(cluster, "n2");
  const { port } = ok(cluster.members.get(to)).address;
  const asked = Promise.withResolvers<Answer>();
  mock.method(dns, "lookup", (_host: string, _: unknown, answer: Answer) => asked.resolve(answer));
  atEnd(() => mock.restoreAll());
  const clock = new ManualClock();
  const own = { ...handshakeOf(cluster.directory(n1), { secret }, clock), handshakeMs: 10_000 };
  const dialed = dialNode(own, { to, address: { host: "far.test", port }, purpose: "calls", signal: neverAborted });
  const answer = await asked.promise;
  clock.advance(5_000);
  answer(null, [{ address: "127.0.0.1", family: 4 }]);
  (await dialed).socket.destroy();
});
