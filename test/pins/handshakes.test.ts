/** Pins what nodes say before they are connected as members: the handshake, invitations, inquiries and notices. */
import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { duplexPair } from "node:stream";
import { test } from "node:test";
import { systemClock as clock } from "../../node/base/clock.ts";
import { createGuestServer, type Guest } from "../../node/peers/invitations/guest-messages.ts";
import { answerInquiries, Inquiry, type InquiryAnswer } from "../../node/peers/invitations/inquiry.ts";
import * as notices from "../../node/peers/invitations/member-notice.ts";
import * as redemption from "../../node/peers/invitations/redemption.ts";
import * as tokens from "../../node/peers/invitations/token.ts";
import type { PeerDirectory } from "../../node/peers/peer-directory.ts";
import type { PresharedKey } from "../../node/peers/transport/encryption.ts";
import { accept, createHandshakeContext, dial } from "../../node/peers/transport/handshake.ts";
import { ann, n1, n2, sha } from "../catalog/support/fixture.ts";
import { atEnd, neverAborted } from "../peers/support/pair.ts";
import { useFixedCrypto } from "./support/fixed-crypto.ts";
import { Pins } from "./support/pins.ts";
import { address, clusterId, incarnation } from "./support/values.ts";

const pins = new Pins("handshakes");
const secret = "the cluster secret";
const keyText = ({ identity, psk }: PresharedKey) => `${identity} ${psk.toString("hex")}`;

/** Adds what is written to the socket to `transcript`. */
function tap(socket: Socket, transcript: Buffer[]): Socket {
  for (const method of ["write", "end"] as const) {
    const original: (...parameters: never[]) => unknown = socket[method].bind(socket);
    const tapped = (...parameters: never[]) => {
      transcript.push(...parameters.filter(Buffer.isBuffer));
      return original(...parameters);
    };
    Object.assign(socket, { [method]: tapped });
  }
  return socket;
}

/** A port for guests. The transcript has the identity and key of each connection, and the bytes of both directions. */
async function guestPort(find: (identity: string) => Guest | undefined) {
  const transcript: Buffer[] = [];
  const { server, close } = createGuestServer((identity) => {
    const guest = find(identity);
    if (guest === undefined) return undefined;
    const serve = (socket: Socket) => {
      transcript.push(Buffer.from(identity), guest.psk);
      const read = socket.read.bind(socket);
      socket.read = (count) => {
        const bytes = read(count);
        if (bytes !== null) transcript.push(bytes);
        return bytes;
      };
      return guest.serve(tap(socket, transcript));
    };
    return { ...guest, serve };
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  atEnd(close);
  const { port } = server.address() as { readonly port: number };
  return { peer: { host: "127.0.0.1", port }, take: () => Buffer.concat(transcript.splice(0)) };
}

test("Pins: the handshake for each purpose, and its refusal", async (t) => {
  useFixedCrypto(t);
  const contextOf = (nodeId: PeerDirectory["self"]["nodeId"]) => {
    const directory = {
      self: { nodeId, incarnation, clusterId },
      peers: () => [],
      isMember: () => true,
      reportUnreachable: () => undefined,
      announcedAddresses: () => [{ id: nodeId, address }],
    };
    return createHandshakeContext({ secret, directory, clock }, 600_000);
  };
  const [dialer, acceptor] = [contextOf(n1), contextOf(n2)];
  for (const purpose of ["hello", "calls", "stream"] as const) {
    const transcript: Buffer[] = [];
    const options = { setNoDelay: () => undefined, setKeepAlive: () => undefined };
    const [near, far] = duplexPair().map((end) => tap(Object.assign(end, options) as unknown as Socket, transcript));
    t.mock.method(dialer.encryption, "connect", () => near);
    const refusal = purpose === "hello" ? { code: "no-quorum", detail: "why" } : undefined;

    const ends = await Promise.allSettled([
      dial(dialer, { to: n2, address, purpose, signal: neverAborted }),
      accept(acceptor, far as Socket, () => refusal),
    ]);

    for (const { status } of ends) assert.equal(status, refusal ? "rejected" : "fulfilled");
    pins.bytes(`handshake for ${purpose}`, Buffer.concat(transcript));
  }
});

test("Pins: an invitation's token, and its redemption", async () => {
  const terms = { clusterId, id: "ab".repeat(8), expiresAtMs: 1000 };
  const invitation = new tokens.InvitationKeys({ secret, adminToken: "admin" }).issue(terms);
  const token = { ...invitation, addresses: [address] };
  assert.deepEqual(tokens.parseToken(pins.text("invitation", tokens.formatToken(token))), token);
  pins.text("callback key", keyText(tokens.callbackKeyOf(invitation, "joiner")));

  const request = { joiner: "cd".repeat(16), peer: address, level: 6, isSecure: true, isDryRun: false };
  const members = [{ id: n1, peer: address }];
  const welcome = { nodeId: n2, cluster: "test", machine: "m2", members, secrets: {}, settings: {} };
  const { peer, take } = await guestPort(() => ({
    psk: tokens.presharedKeyOf(invitation).psk,
    serve: (socket) => redemption.serveRedemption(socket, invitation, { clock, redeem: async () => welcome }),
  }));
  assert.deepEqual(await redemption.requestRedemption(peer, invitation, request, clock), { welcome });
  pins.bytes("redemption", take());
  assert.ok((await redemption.requestRedemption(peer, invitation, { ...request, joiner: "" }, clock)).refused);
  pins.text("refused redemption", /\{"\w+":\{"code":"[\w-]+"/.exec(take().toString("latin1"))?.[0] ?? "");
});

test("Pins: an inquiry, with each answer", async (t) => {
  useFixedCrypto(t);
  const answers: readonly InquiryAnswer[] = [
    { type: "blank", machine: "m1", list: ["m1", "m2"] },
    { type: "invitation", token: "token" },
    { type: "wait", reason: "why" },
  ];
  const pending = [...answers];
  const { peer, take } = await guestPort(answerInquiries(secret, async () => pending.shift() ?? assert.fail()));
  for (const answer of answers) assert.deepEqual(await new Inquiry(peer, secret, clock).ask(), answer);
  pins.bytes("inquiries", take());
});

test("Pins: a member's notice and its reply, with each state and origin", async () => {
  pins.text("notice key of the root key", keyText(notices.noticeKeyOfRoot({ keyId: ann, secretHash: sha("root") })));
  const key = notices.noticeKeyOfSecret(secret);
  const common: notices.Standing = {
    lineage: [{ clusterId, changes: 2 }],
    applied: 9,
    state: "stalled",
    hasSpreadVoters: true,
    isSeparate: false,
    hasRival: false,
  };
  const standings: readonly notices.Standing[] = [
    { ...common, state: "starting", origin: "blank" },
    { ...common, state: "working", origin: "restored" },
  ];
  for (const [at, standing] of standings.entries()) {
    const { peer, take } = await guestPort(() => ({
      psk: key.psk,
      serve: async (socket) => void (await notices.receiveNotice(socket, standing, clock)),
    }));
    const notice = { cluster: "test", node: n1, hasMajority: true, incarnation, standing: common, isLost: true };
    assert.deepEqual(await notices.sendNotice(peer, key, notice, clock), standing);
    pins.bytes(`notice ${at}`, take());
  }
});

test("Pins: a member's introduction, with each answer", async (t) => {
  useFixedCrypto(t);
  const self = { type: "member", machine: "m1", clusterId, node: n1, incarnation } as const;
  const answers = [
    { ...self, node: n2 },
    { type: "blank", machine: "m2" },
  ] as const;
  const pending = [...answers];
  const greeter = { clock, greet: () => pending.shift() };
  const { peer, take } = await guestPort(answerInquiries(secret, async () => assert.fail(), greeter));
  const inquiry = new Inquiry(peer, secret, clock);
  for (const answer of answers) assert.deepEqual(await inquiry.introduce(self), answer);
  pins.bytes("introductions", take());
});
