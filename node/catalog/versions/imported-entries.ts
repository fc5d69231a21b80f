/**
 * Versions and delete markers that come from another store, oldest first, and keep their S3 version id and time.
 *
 * Such an id cannot become the blob id: blob ids are unique and random, while the other store may use one id under many
 * names. So the entry carries it, and a row leads from the name and the id to the entry.
 */
import type { BlobId, ClientId } from "../../base/ids.ts";
import { decodeFields, encodeFields, listOf } from "../codec/fields.ts";
import type { FileName } from "../model/names.ts";
import { refuse } from "../model/preconditions.ts";
import { refuseTakenVersionId } from "../model/stored-refusals.ts";
import type { CatalogView, FileRecord, ImportedId, Outcome } from "../model/types.ts";
import type { Overlay } from "../tables/overlay.ts";
import type { FileRules } from "../tables/rules.ts";
import { importedIdKey } from "../tables/version-keys.ts";
import { entryRefField, type HistoryEntry, type S3Entry } from "./history-entries.ts";
import { readEntry, readNullEntry } from "./read-history.ts";

interface ImportTarget {
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly rules: FileRules;
  readonly importedId?: ImportedId | undefined;
}

/**
 * The rules under which an imported entry is added. The other store has already decided which entries to keep and to
 * lock, so none displaces an earlier one, and none gets the default retention.
 */
export function rulesForImport(rules: FileRules): FileRules {
  return { ...rules, s3Versions: rules.s3Versions && "enabled", retention: undefined };
}

/** Refuses a second entry with one id, as from a repeated command, and an id that S3 would not show. */
export function refuseImport(
  view: CatalogView,
  { clientId, name, rules, importedId: id }: ImportTarget,
): Outcome | undefined {
  if (id === undefined) return undefined;
  if (id !== "null" && rules.s3Versions === undefined)
    return refuse("forbidden", "a version id needs a bucket with versioning");
  const existing = id === "null" ? readNullEntry(view, clientId, name) : readImported(view, clientId, name, id);
  return existing && refuseTakenVersionId();
}

/** The id that a version or marker was imported with, unless that is `null`. */
export function ownImportedId({ importedId }: Pick<FileRecord, "importedId">): BlobId | undefined {
  return importedId === "null" ? undefined : importedId;
}

/** Reads the entry that was imported with this id. @throws {DepositoError} `catalog-damaged` */
export function readImported(view: CatalogView, clientId: ClientId, name: FileName, id: BlobId): S3Entry | undefined {
  const value = view.get(importedIdKey(clientId, name, id));
  if (value === undefined) return undefined;
  const ref = decodeFields(value, "catalog-damaged", "an imported version id", entryRefField.read);
  return readEntry(view, clientId, name, ref) as S3Entry | undefined;
}

/** Updates the rows when `after` takes the place of `before`; undefined means no entry. */
export function indexImportedId(
  draft: Overlay,
  before: HistoryEntry | undefined,
  after: HistoryEntry | undefined,
): void {
  for (const entry of [before, after]) {
    if (entry === undefined) continue;
    const fields = entry.type === "version" ? entry.record : entry;
    const id = ownImportedId(fields);
    const value = entry === after ? encodeFields(listOf(entryRefField.write(entry))) : undefined;
    if (id !== undefined) draft.write(importedIdKey(fields.clientId, entry.name, id), value);
  }
}
