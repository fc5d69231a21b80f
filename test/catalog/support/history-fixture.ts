/** Command builders and history readers for the tests of level 4. */
import assert from "node:assert/strict";
import type { BlobId, ClientId } from "../../../node/base/ids.ts";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { Permission } from "../../../node/catalog/model/rights.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { type HistoryEntry, isS3Version } from "../../../node/catalog/versions/history-entries.ts";
import { isListedByS3 } from "../../../node/catalog/versions/newer-entries.ts";
import { entryOf } from "../../../node/catalog/versions/read-history.ts";
import { compareEntries, isCurrent, refOf } from "../../../node/service/versions/history-reader.ts";
import { ann, count, deposit, id, n1, n2, n3, sha, type TestCatalog } from "./fixture.ts";
import { allEvents, allFiles } from "./invariant-checker.ts";

export function setRules(catalog: TestCatalog, folder: string, change: RulesChange): TestCatalog {
  assert.equal(catalog.apply({ type: "set-rules", clientId: ann, folder, ...change }).type, "done");
  return catalog;
}

/** Deposits as S3 does, always as a new version. The size is the length of `content`; `blob` numbers the blob. */
export function put(catalog: TestCatalog, name: string, content: string, blob: number, fields: object = {}): Outcome {
  return catalog.apply(deposit(content, blob, [n1, n2], { name, isNewVersion: true, ...fields }));
}

/** The `copy` field of a move, for a file with this content. */
export function copyOf(content: string, blob: number) {
  const { sizeBytes, sha256, copies } = deposit(content, blob, [n1, n2]) as CommandOf<"deposit">;
  return { copy: { blobId: id<BlobId>(blob), sizeBytes, sha256, copies } };
}

/** Adds an access key to the client, and returns the command fields that authenticate with it. */
export function byKey(catalog: TestCatalog, can: Permission, folder = "") {
  const serial = catalog.next;
  const secretHash = sha(`key ${serial}`);
  const key = { keyId: id<ClientId>(0x9000 + serial), secretHash, label: undefined, can, folder, endsAt: undefined };
  catalog.apply({ type: "add-key", clientId: ann, ...key, at: 1 });
  return { provenBy: secretFingerprint(secretHash) };
}

/** The history of `name`: the current version, then the other entries, newest first. */
export function entriesOf(catalog: TestCatalog, name: string): readonly HistoryEntry[] {
  return [...allFiles(catalog).map(entryOf), ...allEvents(catalog)]
    .filter((entry) => entry.name === name)
    .toSorted((one, other) => Number(isCurrent(other)) - Number(isCurrent(one)) || compareEntries(one, other));
}

/**
 * The history as text: a version is its blob's number, `-` a delete marker, and `>name` a move. `*` follows the current
 * version and `null` S3's null entry. The undo history is in parentheses.
 */
export function historyOf(catalog: TestCatalog, name: string): string {
  const textOf = (entry: HistoryEntry) => {
    if (entry.type === "moved") return `>${entry.to.name}`;
    const fields = entry.type === "marker" ? entry : entry.record;
    const text = entry.type === "marker" ? "-" : String(Number.parseInt(entry.record.blob.blobId.slice(-4), 16));
    if (isCurrent(entry)) return `${text}*`;
    return isS3Version(fields) ? `${text}${fields.s3Version === "null" ? "null" : ""}` : `(${text})`;
  };
  return entriesOf(catalog, name).map(textOf).join(" ");
}

/** The command by which S3 deletes the entry at `index` of its listing, planned on the current catalog. */
export function removalOf(catalog: TestCatalog, name: string, index: number): CommandOf<"remove-entry"> {
  const [entry, next] = entriesOf(catalog, name).filter(isListedByS3).slice(index);
  assert.ok(entry !== undefined);
  const hints = { next: next && refOf(next), wasLatest: index === 0 || undefined };
  return { type: "remove-entry", clientId: ann, name: parseFileName(name), entry: refOf(entry), ...hints, at: 7000 };
}

export function restore(name: string, blob: number, fields: Partial<CommandOf<"restore">> = {}): Command {
  const common = { clientId: ann, name: parseFileName(name), blobId: id<BlobId>(blob), ranking: [n1, n2, n3] };
  return { type: "restore", ...common, defaultReplicas: count(2), at: 8000, ...fields };
}
