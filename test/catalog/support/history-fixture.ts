/** Builders and readers for the tests of level 4. */
import assert from "node:assert/strict";
import type { BlobId, ClientId } from "../../../node/base/ids.ts";
import type { Command, CommandOf } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { secretFingerprint } from "../../../node/catalog/model/secret-fingerprint.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import type { Right } from "../../../node/catalog/tables/access-keys.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { type HistoryEntry, isS3Version } from "../../../node/catalog/versions/history-entries.ts";
import { entryOf } from "../../../node/catalog/versions/read-history.ts";
import { compareEntries, isCurrent, refOf } from "../../../node/service/versions/history-reader.ts";
import { isListedByS3 } from "../../../node/service/versions/s3-find.ts";
import { ann, count, deposit, id, n1, n2, n3, sha, type TestCatalog } from "./fixture.ts";
import { allEvents, allFiles } from "./invariant-checker.ts";

export function setRules(catalog: TestCatalog, folder: string, change: RulesChange): TestCatalog {
  assert.equal(catalog.apply({ type: "set-rules", clientId: ann, folder, ...change }).type, "done");
  return catalog;
}

/** As S3 uploads: the content is as long as its text, and the blob has this number. */
export function put(catalog: TestCatalog, name: string, content: string, blob: number, fields: object = {}): Outcome {
  return catalog.apply(deposit(content, blob, [n1, n2], { name, isNewVersion: true, ...fields }));
}

/** What a move brings as the copy of a file with this content. */
export function copyOf(content: string, blob: number) {
  const { blobId, sizeBytes, sha256, copies } = deposit(content, blob, [n1, n2]) as CommandOf<"deposit">;
  return { copy: { blobId, sizeBytes, sha256, copies } };
}

/** The fields of a command that a new key of the client proves. */
export function byKey(catalog: TestCatalog, can: Right, folder = "") {
  const serial = catalog.next;
  const secretHash = sha(`key ${serial}`);
  const key = { keyId: id<ClientId>(0x9000 + serial), secretHash, label: undefined, can, folder, endsAt: undefined };
  catalog.apply({ type: "add-key", clientId: ann, ...key, at: 1 });
  return { provenBy: secretFingerprint(secretHash) };
}

/** The current version, then the newest entry first. */
export function entriesOf(catalog: TestCatalog, name: string): readonly HistoryEntry[] {
  return [...allFiles(catalog).map(entryOf), ...allEvents(catalog)]
    .filter((entry) => entry.name === name)
    .toSorted((one, other) => Number(isCurrent(other)) - Number(isCurrent(one)) || compareEntries(one, other));
}

/** As text: a version by its blob's number, `-` a marker, `>name` a move; `null` after what S3 calls so; the undo history in brackets. */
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

/** S3's deletion of the entry that it lists at this place, planned on the catalog as it is. */
export function removalOf(catalog: TestCatalog, name: string, index: number): CommandOf<"remove-entry"> {
  const [entry, next] = entriesOf(catalog, name).filter(isListedByS3).slice(index);
  assert.ok(entry !== undefined);
  const hints = { next: next && refOf(next), wasLatest: index === 0 || undefined };
  return { type: "remove-entry", clientId: ann, name: parseFileName(name), entry: refOf(entry), ...hints, at: 7000 };
}

export function restore(name: string, blob: number, fields: Partial<CommandOf<"restore">> = {}): Command {
  const facts = { clientId: ann, name: parseFileName(name), blobId: id<BlobId>(blob), ranking: [n1, n2, n3] };
  return { type: "restore", ...facts, defaultReplicas: count(2), at: 8000, ...fields };
}
