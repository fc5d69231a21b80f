/**
 * What the releases decided. `released-log/` has for each level logs of random entries that its release applied, as JSON compressed by
 * Brotli: of each the entries, `+` before the bytes of a command and `=` before those of a configuration, and its digest and meta row.
 * Both are of the rows as that release wrote them.
 */
import assert from "node:assert/strict";
import { createHash, hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { brotliDecompressSync } from "node:zlib";
import { logIndex, term } from "../../node/base/ids.ts";
import { digestHex } from "../../node/catalog/tables/digest.ts";
import { metaKey } from "../../node/catalog/tables/keys.ts";
import { readMeta } from "../../node/catalog/tables/meta.ts";
import type { Entry } from "../../node/raft/types.ts";
import { rowsOfFirstFormat } from "../support/first-format.ts";
import { firstReleaseFounding } from "../support/first-release-founding.ts";
import { founding, TestCatalog } from "./support/fixture.ts";
import { walkMembers } from "./support/random-commands.ts";

interface ReleasedLog {
  readonly entries: readonly string[];
  readonly digest: string;
  readonly meta: string;
}

function logsOf(level: number): readonly ReleasedLog[] {
  const file = new URL(`released-log/level-${level}.br`, import.meta.url);
  return JSON.parse(brotliDecompressSync(readFileSync(file)).toString());
}

function entryOf(text: string, at: number): Entry {
  const kind = text[0] === "+" ? "command" : "configuration";
  return { index: logIndex(at + 2), term: term(1), kind, data: Buffer.from(text.slice(1), "latin1") };
}

test("Level: a log of the first release comes to the same catalog, to the last bit", () => {
  const logs = logsOf(1);
  assert.equal(logs.length, 200);
  for (const { entries, digest, meta } of logs) {
    const catalog = new TestCatalog(founding(walkMembers), [], firstReleaseFounding);
    catalog.applyEntries(entries.map(entryOf));
    const value = rowsOfFirstFormat([...catalog.rows.values()]).at(-1)?.value ?? new Uint8Array();
    assert.equal(digestHex(readMeta({ get: () => value }).digest), digest);
    assert.equal(createHash("sha256").update(value).digest("hex"), meta);
  }
});

test("Level: so does a log of the second release, with attributes, hidden files, quotas and zones", () => {
  const logs = logsOf(2);
  assert.equal(logs.length, 150);
  const founders = founding(walkMembers);
  const members = founders.members.map((member, at) => ({ ...member, zone: "aabbc".charAt(at) }));
  for (const { entries, digest, meta } of logs) {
    const catalog = new TestCatalog({ ...founders, members, level: 2 }, []);
    catalog.applyEntries(entries.map(entryOf));
    assert.equal(digestHex(catalog.meta.digest), digest);
    assert.equal(
      createHash("sha256")
        .update(catalog.get(metaKey) ?? "")
        .digest("hex"),
      meta,
    );
  }
});

test("Level: so does a log of the third release, with rules, versions, locks, public files and batches", () => {
  const logs = logsOf(3);
  assert.equal(logs.length, 100);
  for (const { entries, digest, meta } of logs) {
    const catalog = new TestCatalog({ ...founding(walkMembers), level: 3 }, []);
    catalog.applyEntries(entries.map(entryOf));
    assert.equal(digestHex(catalog.meta.digest), digest);
    assert.equal(hash("sha256", catalog.get(metaKey) ?? ""), meta);
  }
});
