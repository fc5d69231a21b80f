import assert from "node:assert/strict";
import { once } from "node:events";
import type { Socket } from "node:net";
import { test } from "node:test";
import { createServer } from "node:tls";
import { DepositoError } from "../../../node/base/errors.ts";
import type { ClusterId } from "../../../node/base/ids.ts";
import type { Address } from "../../../node/catalog/model/types.ts";
import { connect, receive } from "../../../node/peers/invitations/guest-messages.ts";
import { receiveNotice, type Standing } from "../../../node/peers/invitations/member-notice.ts";
import { requestRedemption, serveRedemption } from "../../../node/peers/invitations/redemption.ts";
import { InvitationKeys, presharedKeyOf } from "../../../node/peers/invitations/token.ts";
import { tlsProtocol } from "../../../node/peers/transport/encryption.ts";
import { id } from "../../catalog/support/fixture.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { failsWith, rawServer } from "../support/pair.ts";

const terms = { clusterId: id<ClusterId>(7), id: "00ff".repeat(4), expiresAtMs: 1.8e12 };
const invitation = new InvitationKeys({ secret: "a secret", adminToken: "a token" }).issue(terms);
const key = presharedKeyOf(invitation);
const host = "127.0.0.1";
const clock = new ManualClock();

/** Listens for guests that have the invitation's key. */
async function listen(serve: (socket: Socket) => unknown): Promise<Address> {
  const server = createServer({ ...tlsProtocol, pskCallback: () => key.psk }, serve);
  const { port } = await rawServer((socket) => server.emit("connection", socket));
  return { host, port };
}

function askToJoin(member: Address, offered = invitation) {
  const request = { joiner: "0".repeat(32), peer: member, level: 5, isSecure: false, isDryRun: false };
  return requestRedemption(member, offered, request, clock);
}

test("Redemption: a member's refusal reaches the joiner, also that of a request that cannot be read", async () => {
  const redeem = () => Promise.reject(new DepositoError("no-quorum", "no leader is known"));
  const member = await listen((socket) => serveRedemption(socket, invitation, { clock, redeem }));
  assert.deepEqual(await askToJoin(member), { refused: { code: "no-quorum", detail: "no leader is known" } });
  const socket = await connect(member, key, clock);
  socket.write(Buffer.from("\0\0\0\x01{"));
  const refused = { code: "invalid-body", detail: "the request to join is malformed" };
  assert.deepEqual(await receive(socket), { refused });
  socket.destroy();
});

test("Redemption: a member that hangs up is unreachable, unlike one that has another key", async () => {
  const member = await listen((socket) => socket.on("error", () => undefined).end());
  await assert.rejects(askToJoin(member), failsWith("peer-unreachable"));
  await assert.rejects(askToJoin(member, { ...invitation, key: Buffer.alloc(16) }), failsWith("not-a-member"));
  const { port } = await rawServer((socket) => socket.destroy());
  await assert.rejects(askToJoin({ host, port }), failsWith("peer-unreachable"));
});

test("Member notice: a caller that sends nothing is disconnected, and leaves no notice", async () => {
  const accepted = Promise.withResolvers<Socket>();
  const caller = await connect(await listen(accepted.resolve), key, clock);
  const closed = once(caller.resume(), "close");
  const notice = receiveNotice(await accepted.promise, {} as Standing, clock);
  clock.advance(5000);
  assert.equal(await notice, undefined);
  await closed;
});
