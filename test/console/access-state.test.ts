/** Tests of the logic behind the Access page: quotas as typed, and the commands that set up S3 programs. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { programSettings, programs } from "../../console/state/access/program-settings.ts";
import { parseQuota, quotaFields } from "../../console/state/access/quota.ts";

test("Quota: an unchanged form keeps the quota to the byte", () => {
  for (const quotaBytes of [null, 1, 1_000_000_001, 1.5 * 2 ** 30, 2 ** 52])
    assert.equal(parseQuota(quotaFields(quotaBytes)), quotaBytes);
  assert.deepEqual(quotaFields(10 * 2 ** 30), { amount: "10", unit: "GiB" });
});

test("Quota: a decimal point or comma is accepted, and an ambiguous or impossible amount is refused", () => {
  const parse = (amount: string) => parseQuota({ amount, unit: "KiB" });
  assert.deepEqual(["1.5", " 1,5 ", " "].map(parse), [1536, 1536, null]);
  for (const amount of ["1,000", "1.000", "0", "-1", "1e3", "10 GB", "9".repeat(20)])
    assert.equal(parse(amount), undefined, amount);
});

const key = { keyId: "id", secret: "secret", label: null, folder: "" };

test("Program settings: a shell passes the label, folder and endpoint on as text", () => {
  const folder = 'Ann\'s $HOME `pwd` "2026" *!/';
  const lines = programs.map((program) =>
    programSettings(program, { ...key, label: "João's; PC", folder }, "http://[::1]:9000"),
  );
  const printArguments = programs.map((program) => `${program}() { printf '%s\\n' "$@"; }`);
  const words = execFileSync("sh", ["-c", [...printArguments, ...lines].join("\n")], { encoding: "utf8" }).split("\n");
  assert.deepEqual(
    words.filter((word) => word.includes("Ann")),
    ["s3://", "deposito-joao-s-pc:", "deposito-joao-s-pc/"].map((start) => `${start}all-files/${folder}`),
  );
  assert.equal(words.filter((word) => word.endsWith("http://[::1]:9000")).length, programs.length);
});

test("Program settings: a folder in a valid bucket is listed there", () => {
  const listing = (folder: string) =>
    programSettings("mc", { ...key, folder }, "http://s3.test")
      .split("\n")
      .at(-1);
  assert.deepEqual(["", "photos/2026/", "Photos/"].map(listing), [
    "mc ls deposito/",
    "mc ls deposito/photos/2026/",
    "mc ls deposito/all-files/Photos/",
  ]);
});
