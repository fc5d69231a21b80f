import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { mock, test } from "node:test";
import { Encryption } from "../../../node/peers/transport/encryption.ts";
import { dial as dialNode } from "../../../node/peers/transport/handshake.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { ok, PeerCluster, secret } from "../support/nodes.ts";
import { atEnd, handshakeOf, neverAborted, rawServer, start } from "../support/pair.ts";

type LookupCallback = (error: Error | null, addresses: readonly dns.LookupAddress[]) => void;

test("Host names: concurrent dials of one host share a slow DNS lookup", async () => {
  const { port } = await rawServer((socket) => socket.end());
  const lookups: { readonly host: string; readonly callback: LookupCallback }[] = [];
  mock.method(
    dns,
    "lookup",
    (host: string, _: unknown, callback: LookupCallback) => void lookups.push({ host, callback }),
  );
  atEnd(() => mock.restoreAll());
  const encryption = new Encryption({ secret: "the secret of this group", peerEncryption: "off" });
  const dial = (host: string) => {
    const socket = encryption.connect({ host, port });
    atEnd(() => socket.destroy());
    return socket;
  };
  const names = () => lookups.map(({ host }) => host);

  dial("n2.test").destroy(); // the dial timed out, but its lookup is still pending
  const [again, other] = [dial("n2.test"), dial("n3.test")];
  assert.deepEqual(names(), ["n2.test", "n3.test"]);

  const connected = Promise.all([once(again, "connect"), once(other, "connect")]);
  for (const { callback } of lookups) callback(null, [{ address: "127.0.0.1", family: 4 }]);
  await connected;
  dial("n2.test"); // its address may have changed since
  assert.deepEqual(names(), ["n2.test", "n3.test", "n2.test"]);
});

test("Host names: a node is reachable even if each lookup takes five seconds because the first name server is down", async () => {
  const cluster = new PeerCluster();
  const n1 = cluster.add("n1");
  const { id: to } = await start(cluster, "n2");
  const { port } = ok(cluster.members.get(to)).address;
  const lookups = Promise.withResolvers<LookupCallback>();
  mock.method(dns, "lookup", (_host: string, _: unknown, callback: LookupCallback) => lookups.resolve(callback));
  atEnd(() => mock.restoreAll());
  const clock = new ManualClock();
  const local = { ...handshakeOf(cluster.directory(n1), { secret }, clock), handshakeMs: 10_000 };
  const dialed = dialNode(local, { to, address: { host: "far.test", port }, purpose: "calls", signal: neverAborted });
  const callback = await lookups.promise;
  clock.advance(5_000);
  callback(null, [{ address: "127.0.0.1", family: 4 }]);
  (await dialed).socket.destroy();
});
