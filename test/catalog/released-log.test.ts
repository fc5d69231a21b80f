/**
 * Checks that this build decides logs exactly as the releases did. For each level, `released-log/` has random logs that
 * the level's release applied, as Brotli-compressed JSON. Each log has its entries (`+` precedes the bytes of a
 * command, `=` those of a configuration), the catalog's digest, and the hash of the meta row. Both were computed from
 * the rows as that release wrote them.
 *
 * Some logs of levels 6 to 10 begin at an earlier level (`foundedAt`), and are raised on the way.
 */
import assert from "node:assert/strict";
import { createHash, hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { brotliDecompressSync } from "node:zlib";
import * as fc from "fast-check";
import { logIndex, term } from "../../node/base/ids.ts";
import { commandTypes, levelOfCommand } from "../../node/catalog/commands/command-layouts.ts";
import { decodeProposal } from "../../node/catalog/commands/proposal-codec.ts";
import { featureLevels } from "../../node/catalog/model/level.ts";
import { digestHex } from "../../node/catalog/tables/digest.ts";
import { metaKey } from "../../node/catalog/tables/keys.ts";
import { readMeta } from "../../node/catalog/tables/meta.ts";
import type { Entry } from "../../node/raft/types.ts";
import { rowsOfFirstFormat } from "../support/first-format.ts";
import { firstReleaseFounding } from "../support/first-release-founding.ts";
import { anyCommand } from "./support/arbitraries.ts";
import { unsetFields } from "./support/command-fields.ts";
import { founding, TestCatalog } from "./support/fixture.ts";
import { walkMembers } from "./support/random-commands.ts";

interface ReleasedLog {
  readonly foundedAt?: number;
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

for (const [level, count, contents] of [
  [3, 100, "rules, versions, locks, public files and batches"],
  [4, 100, "periods, buckets, ACLs, reverts and quotas"],
  [5, 100, "kept periods, lifecycle configurations, users, members and remotes"],
  [6, 25, "encryption, events, groups, lifecycle filters and people"],
  [7, 25, "administrators, edited keys, dated sign-ins and full backlogs"],
  [8, 25, "backups, makers of keys, promotions through groups and corrected clocks"],
  [9, 25, "recovery points, opt-outs, standbys and targets of notifications"],
  [10, 100, "mirrors, protection, reverts, folder links, authors and many bucket policies"],
] as const)
  test(`Level: a log of level ${level}, with ${contents}, produces an identical catalog`, () => {
    const logs = logsOf(level);
    assert.equal(logs.length, count);
    for (const { foundedAt = level, entries, digest, meta } of logs) {
      const catalog = new TestCatalog({ ...founding(walkMembers), level: foundedAt }, []);
      catalog.applyEntries(entries.map(entryOf));
      assert.equal(digestHex(catalog.meta.digest), digest);
      assert.equal(hash("sha256", catalog.get(metaKey) ?? ""), meta);
    }
  });

const lastReleasedLevel = 10;
const needsNewLevel = "a released level never changes: raise `currentLevel`, and add this at the new level";

test("Level: the logs of the last release have every command and every optional field of its level", async () => {
  const commands = logsOf(lastReleasedLevel)
    .flatMap(({ entries }) => entries.map(entryOf))
    .flatMap(({ kind, data }) => (kind === "command" ? decodeProposal(data).command : []));
  // Only the proposer checks a command's level, so a replay would miss a field that has moved to a later one.
  const unsupported = commands.find((command) => levelOfCommand(command) > lastReleasedLevel);
  assert.equal(unsupported?.type, undefined, "a released command needs a later level now");
  const recorded = new Set(commands.map(({ type }) => type));
  const others = commandTypes.filter((type) => !recorded.has(type));
  const examples = others.length === 0 ? [] : await fc.sample(anyCommand, { numRuns: 2000 });
  for (const type of others) {
    const levels = examples.filter((command) => command.type === type).map(levelOfCommand);
    assert.ok(levels.length > 0, `\`anyCommand\` makes no ${type}`);
    assert.ok(Math.min(...levels) > lastReleasedLevel, `${type}: ${needsNewLevel}`);
  }
  const fields = unsetFields(commands, lastReleasedLevel);
  assert.deepEqual(fields, [], `${fields.join(", ")}: ${needsNewLevel}`);
});

test("Level: no feature joins or leaves a released level", () => {
  const levels: readonly number[] = Object.values(featureLevels);
  const counts = Array.from({ length: lastReleasedLevel }, (_, at) => levels.filter((each) => each === at + 1).length);
  assert.deepEqual(counts, [0, 8, 22, 11, 15, 15, 10, 7, 7, 10], needsNewLevel);
});
