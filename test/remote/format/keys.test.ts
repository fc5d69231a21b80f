import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { systemRandom } from "../../../node/base/random-source.ts";
import {
  decodeKeyring,
  encodeKeyring,
  keyCheckOf,
  newKeyring,
  rotateKeyring,
} from "../../../node/remote/format/keyring.ts";
import { formatRecoveryKey, parseRecoveryKey } from "../../../node/remote/format/recovery-key.ts";
import { countingBytes } from "../support/bytes.ts";

const master = { number: 258, key: countingBytes(32) };
const printed = "04100082-0C20A1G7-104GM2RC-1M70Y40H-289H858P-2WC1J6GV-3GEHW7S9-FBXGPV9N";

test("Recovery key: its text and its fingerprint are fixed", () => {
  assert.equal(formatRecoveryKey([master]), printed);
  assert.equal(keyCheckOf([master]), "5c8d780e27ed027f");
});

test("Recovery key: every key is read back from its text", async () => {
  const keys = fc.record({
    number: fc.integer({ min: 1, max: 1000 }),
    key: fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => Buffer.from(bytes)),
  });
  await fc.assert(fc.property(keys, (key) => assert.deepEqual(parseRecoveryKey(formatRecoveryKey([key])), { ...key })));
});

test("Recovery key: it is found in a text as people save and type it", () => {
  for (const text of [
    `\ufeff${printed}\r\n`,
    printed.toLowerCase().replaceAll("-", " "),
    printed.replaceAll("-", "\r\n"),
    printed.replaceAll("0", "O").replaceAll("1", "l"),
    `Recovery key of offsite (2026):\n\n  ${printed}\n\nKeep it safe. Again: ${printed}`,
    Buffer.from(`\ufeff${printed}`, "utf16le").toString("utf8"),
  ])
    assert.deepEqual(parseRecoveryKey(text), master);
});

test("Recovery key: a mistake is named, and the message does not repeat the key", () => {
  const other = formatRecoveryKey(newKeyring(systemRandom));
  const refusals: [string, RegExp][] = [
    ["", /has 0 of 64 characters/],
    [printed.slice(0, -1), /has 63 of 64 characters/],
    [`${printed}\n${other}`, /several keys/],
    [printed.padEnd(20_000), /more than 16 KiB/],
  ];
  for (const [at, character] of Array.from(printed).entries())
    if (character !== "-")
      refusals.push([printed.slice(0, at) + (character === "Z" ? "Y" : "Z") + printed.slice(at + 1), /wrong checksum/]);

  for (const [text, message] of refusals) {
    assert.throws(() => parseRecoveryKey(text), { code: "config-invalid", message });
    assert.throws(() => parseRecoveryKey(text), { message: /^(?!.*[0-9A-Z]{8})/ });
  }
});

test("Keyring: a rotation keeps the old keys and replaces the recovery key, up to 1,000 keys", () => {
  const first = newKeyring(systemRandom);
  let keys = rotateKeyring(first, systemRandom);

  assert.deepEqual(keys, [...first, parseRecoveryKey(formatRecoveryKey(keys))]);
  assert.notEqual(keyCheckOf(keys), keyCheckOf(first));
  while (keys.length < 1000) keys = rotateKeyring(keys, systemRandom);
  assert.deepEqual(decodeKeyring(encodeKeyring(keys)), keys);
  assert.throws(() => rotateKeyring(keys, systemRandom), { code: "limit-reached" });
});
