import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterId } from "../../../node/base/ids.ts";
import { formatToken, InvitationKeys, parseToken, presharedKeyOf } from "../../../node/peers/invitations/token.ts";

const secrets = { secret: "the secret of the cluster", adminToken: "the token of the operator" };
const clusterId = "0123abcd-0123-4567-89ab-0123456789ab" as ClusterId;
const invitation = new InvitationKeys(secrets).issue({ clusterId, id: "00ff".repeat(4), expiresAtMs: 1.8e12 });
const addresses = [
  { host: "n1.example.org", port: 19_000 },
  { host: "2001:db8::1", port: 1 },
];
const token = formatToken({ ...invitation, addresses });

test("Invitation: a token is one shell-safe word that parses to what was formatted", () => {
  assert.match(token, /^dep1[\w-]+$/);
  assert.deepEqual(parseToken(token), { ...invitation, addresses });
});

test("Invitation: a token with any character changed, added or cut off is refused", () => {
  const altered = Array.from(token).flatMap((character, at) => [
    `${token.slice(0, at)}${character === "A" ? "B" : "A"}${token.slice(at + 1)}`,
    `${token.slice(0, at)}.${token.slice(at)}`,
    token.slice(0, at),
  ]);
  assert.deepEqual(altered.filter(parseToken), []);
});

test("Invitation: only nodes with both secrets find its key, also during a rotation", () => {
  const { identity } = presharedKeyOf(invitation);
  const find = (changed: object) => new InvitationKeys({ ...secrets, ...changed }).find(identity);
  assert.deepEqual(find({}), invitation);
  assert.deepEqual(find({ secret: "new", otherSecret: secrets.secret }), invitation);
  assert.deepEqual(find({ adminToken: "new", otherAdminToken: secrets.adminToken }), invitation);
  assert.equal(find({ secret: "new" }), undefined);
  assert.equal(find({ adminToken: "new" }), undefined);
});

test("Invitation: its key does not fit a later expiry", () => {
  const extended = presharedKeyOf({ ...invitation, expiresAtMs: invitation.expiresAtMs + 1 });
  assert.equal(new InvitationKeys(secrets).find(extended.identity), undefined);
});
