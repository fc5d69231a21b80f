import assert from "node:assert/strict";
import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { SealedCursors, type SealedCursorsOptions } from "../../../node/service/access/sealed-cursors.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const adminToken = "the token of operators";
const cursor = { clientId: newClientId(), name: parseFileName("taxes/2026 #1.pdf") };
/** The key as earlier releases derived it. */
const legacyKey = new Uint8Array(hkdfSync("sha256", adminToken, "", "places in lists of files", 32));

function cursorsWith(more: Partial<SealedCursorsOptions> = {}): SealedCursors {
  const secrets = { secret: "the secret of the cluster", clusterId: "this group", adminToken };
  return new SealedCursors({ ...secrets, level: () => 3, random: systemRandom, ...more });
}

function sealedByOlderRelease(): string {
  const nonce = systemRandom.secret(12);
  const sealing = createCipheriv("aes-256-gcm", legacyKey, nonce);
  const sealed = [sealing.update(cursor.clientId + cursor.name, "utf8"), sealing.final()];
  return Buffer.concat([nonce, sealing.getAuthTag(), ...sealed]).toString("base64url");
}

test("Sealed cursors: the admin token alone does not decrypt a cursor", async () => {
  const bytes = Buffer.from(await cursorsWith().seal(cursor), "base64url");
  const opening = createDecipheriv("aes-256-gcm", legacyKey, bytes.subarray(0, 12), { authTagLength: 16 });
  opening.setAuthTag(bytes.subarray(12, 28)).update(bytes.subarray(28));
  assert.throws(() => opening.final(), /unable to authenticate/);
});

test("Sealed cursors: every node of the cluster opens a cursor, even during a secret rotation, and other clusters do not", async () => {
  const sealed = await cursorsWith().seal(cursor);
  assert.deepEqual(await cursorsWith({ adminToken: "another token" }).open(sealed), cursor);
  const next = { secret: "the next secret of the cluster", otherSecret: "the secret of the cluster" };
  assert.deepEqual(await cursorsWith(next).open(sealed), cursor);
  await assert.rejects(cursorsWith({ clusterId: "another group" }).open(sealed), { code: "invalid-query" });
});

test("Sealed cursors: an older node's cursor works during an upgrade, and is rejected afterwards to prevent token guessing", async () => {
  const sealed = sealedByOlderRelease();
  assert.deepEqual(await cursorsWith({ level: () => 2 }).open(sealed), cursor);
  await assert.rejects(cursorsWith({ level: () => 3 }).open(sealed), { code: "invalid-query" });
});
