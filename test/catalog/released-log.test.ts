/**
 * Checks that this build decides logs exactly as the releases did. For each level, `released-log/` has random logs that
 * the level's release applied, as Brotli-compressed JSON. Each log has its entries (`+` precedes the bytes of a
 * command, `=` those of a configuration), the catalog's digest, and the hash of the meta row. Both were computed from
 * the rows as that release wrote them.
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

test("Level: a log of the first release produces a bit-identical catalog", () => {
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

test("Level: a log of the second release, with attributes, hidden files, quotas and zones, produces an identical catalog", () => {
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

for (const [level, contents] of [
  [3, "rules, versions, locks, public files and batches"],
  [4, "periods, buckets, ACLs, reverts and quotas"],
  [5, "kept periods, lifecycle configurations, users, members and remotes"],
] as const)
  test(`Level: a log of level ${level}, with ${contents}, produces an identical catalog`, () => {
    const logs = logsOf(level);
    assert.equal(logs.length, 100);
    for (const { entries, digest, meta } of logs) {
      const catalog = new TestCatalog({ ...founding(walkMembers), level }, []);
      catalog.applyEntries(entries.map(entryOf));
      assert.equal(digestHex(catalog.meta.digest), digest);
      assert.equal(hash("sha256", catalog.get(metaKey) ?? ""), meta);
    }
  });
