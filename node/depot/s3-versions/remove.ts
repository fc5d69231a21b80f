import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../base/errors.ts";
import type { BlobId, LogIndex } from "../../base/ids.ts";
import { countPresent } from "../../catalog/holders.ts";
import { refuseByLock } from "../../catalog/locks.ts";
import type { FileName } from "../../catalog/names.ts";
import { refusalError } from "../../catalog/refusal-error.ts";
import { readFile } from "../../catalog/tables.ts";
import type { CatalogReader, FileCommand, FileRecord, Outcome, WallMs } from "../../catalog/types.ts";
import { requireWrite, withoutCounts } from "../allowed.ts";
import { BatchOrders } from "../many/batch-orders.ts";
import { eachOf } from "../many/one-by-one.ts";
import type { DepotOptions } from "../options.ts";
import { proposeAs } from "../propose.ts";
import { comeBack } from "../revert.ts";
import type { Asked } from "../types.ts";
import { findVersion, type NamedFile, nullVersionsOf, versionsOf } from "./history.ts";
import type { VersionId } from "./version-id.ts";

export interface VersionsRemoval extends Pick<Asked, "grant" | "hasLeft" | "batch" | "commands"> {
  readonly name: FileName;
  readonly ids: readonly VersionId[];
  /** Who asks may end a version in spite of a retention of the mode `governance`. */
  readonly mayShorten?: true | undefined;
}

/** A command, and which of the ids it is for. */
interface Step {
  readonly command: FileCommand;
  readonly ids: readonly VersionId[];
}

interface Going {
  readonly record: FileRecord;
  readonly id: VersionId;
}
/** What is to go, by the blobs of the versions. */
interface AllGoing {
  readonly versions: ReadonlyMap<BlobId, Going>;
  readonly markers: ReadonlyMap<BlobId, Going>;
  /** What is locked stays. */
  readonly refusals: ReadonlyMap<VersionId, DepositoError>;
}

/** Other requests change the file meanwhile, each time. */
const mostAttempts = 32;
const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };

/**
 * Ends versions of a file for good, and takes delete markers away. Then the file is what comes next, version or marker. What is not there is
 * removed already. Returns what was refused.
 * @throws {DepositoError} `forbidden`, `no-quorum`
 */
export async function removeVersions(
  { replication, clock }: DepotOptions,
  removal: VersionsRemoval,
): Promise<ReadonlyMap<VersionId, DepositoError>> {
  const { grant, name, hasLeft, commands, batch = replication } = removal;
  const { clientId } = grant;
  const { catalog } = replication;
  requireWrite(grant, name);
  const former = commands?.former(catalog);
  const isRepeated = former !== undefined && former.type !== "refused";
  // Another version may be `null` by now, or have the marker.
  const asked = isRepeated ? removal.ids.filter(({ type }) => type === "version") : removal.ids;
  if (asked.length === 0) return new Map();
  for (let attempt = 1; attempt <= mostAttempts; attempt++) {
    const at = clock.wallMs();
    const seen = replication.applied;
    const going = await goingOf(catalog, { clientId, name }, { ...removal, ids: asked }, at);
    const steps = await stepsFor(catalog, { clientId, name }, going, { at, seen, mayShorten: removal.mayShorten });
    if (steps === undefined) continue;
    const outcomes = await Promise.all(
      steps.map(({ command }, step) => {
        const id = step === 0 ? commands?.next() : undefined;
        const kept = id === undefined ? {} : { keepsAnswer: true as const };
        return proposeAs(grant, batch, { ...command, ...kept, asker: { hasLeft, id } });
      }),
    );
    if (outcomes.some(isOutdated)) continue;
    const all = new Map(going.refusals);
    for (const [at, { ids }] of steps.entries()) {
      const outcome = outcomes[at];
      if (outcome?.type !== "refused") continue;
      const error = withoutCounts(grant, refusalError(outcome));
      if (!(error instanceof DepositoError)) throw error;
      // A request may name one twice.
      for (const id of asked) if (ids.some((each) => isDeepStrictEqual(each, id))) all.set(id, error);
    }
    return all;
  }
  throw new DepositoError("no-quorum", "other requests change this file all the time: ask again");
}

/**
 * The same for many files, in few entries of the log, but for those with commands of their own. No name is in two removals.
 * @throws {DepositoError} `upload-aborted`
 */
export async function removeVersionsOfMany(
  options: DepotOptions,
  removals: readonly VersionsRemoval[],
): Promise<ReadonlyMap<VersionId, DepositoError>> {
  const batch = new BatchOrders(options.replication, undefined);
  const results = await eachOf(removals, (removal) =>
    removal.commands === undefined
      ? batch.during(() => removeVersions(options, { ...removal, batch }))
      : removeVersions(options, removal),
  );
  const refusals = new Map<VersionId, DepositoError>();
  for (const [at, { ids }] of removals.entries()) {
    const result = results[at];
    for (const id of ids) {
      const refusal = result === undefined || "answer" in result ? result?.answer.get(id) : result.refusal;
      if (refusal !== undefined) refusals.set(id, refusal);
    }
  }
  return refusals;
}

/** The file is another one than when this was planned. */
function isOutdated(outcome: Outcome): boolean {
  return outcome.type === "refused" && (outcome.code === "precondition-failed" || outcome.code === "file-not-found");
}

async function goingOf(
  catalog: CatalogReader,
  of: NamedFile,
  { ids, mayShorten }: Pick<VersionsRemoval, "ids" | "mayShorten">,
  at: WallMs,
): Promise<AllGoing> {
  const refusals = new Map<VersionId, DepositoError>();
  const versions = new Map<BlobId, Going>();
  const markers = new Map<BlobId, Going>();
  for (const id of ids) {
    for (const record of await meantBy(catalog, of, id)) {
      const locked = id.type === "marker" ? undefined : refuseByLock(record, { at, mayShorten });
      if (locked?.type === "refused") refusals.set(id, refusalError(locked));
      else (id.type === "marker" ? markers : versions).set(record.blob.blobId, { record, id });
    }
  }
  return { versions, markers, refusals };
}

async function meantBy(catalog: CatalogReader, of: NamedFile, id: VersionId): Promise<readonly FileRecord[]> {
  if (id.type !== "null") {
    const found = await findVersion(catalog, of, id);
    return found === undefined ? [] : [found];
  }
  const nulls = await nullVersionsOf(catalog, of);
  return id.seen === undefined || id.seen === nulls[0]?.blob.blobId ? nulls : [];
}

/** Undefined: what was to go as the file is a former version by now. */
async function stepsFor(
  catalog: CatalogReader,
  of: NamedFile,
  { versions, markers }: AllGoing,
  { seen, ...terms }: Pick<VersionsRemoval, "mayShorten"> & { readonly at: WallMs; readonly seen: LogIndex },
): Promise<readonly Step[] | undefined> {
  const { clientId, name } = of;
  const now = readFile(catalog, clientId, name);
  const goes = now && versions.get(now.blob.blobId);
  if ([...versions.values()].some((going) => going.record.ended === undefined && going !== goes)) return undefined;
  const { next, ids } = await nextOf(catalog, of, { versions, markers });
  const remove = { type: "remove", clientId, preconditions, isForGood: true, ...terms } as const;
  const steps: Step[] = [];
  // Without its bytes it takes the place of no other.
  const isBack = next?.ended !== undefined && (now === undefined || countPresent(next.holders) > 0);
  if (isBack) {
    const over = now === undefined ? { replacesNone: true as const } : { replaces: now.blob.blobId };
    steps.push({ command: { ...comeBack(next, name, terms.at), ...over, ...terms, seen }, ids });
  } else if (now !== undefined && goes !== undefined)
    steps.push({ command: { ...remove, name, blobId: now.blob.blobId }, ids });
  for (const [blobId, { record, id }] of versions)
    if (record.ended !== undefined) steps.push({ command: { ...remove, name: record.name, blobId }, ids: [id] });
  for (const [blobId, { record, id }] of markers) {
    const isBetween = record.ended?.how === "removed" && next?.blob.blobId !== blobId && !versions.has(blobId);
    if (isBetween) steps.push({ command: { ...comeBack(record, name, terms.at), ...between }, ids: [id] });
  }
  return steps;
}

/** The version stays where it is, and counts as replaced by the one that followed. */
const between = { newName: undefined, countsAs: "replaced" } as const;

/** The version that is the file afterwards, if any; and which ids make it that. */
async function nextOf(
  catalog: CatalogReader,
  of: NamedFile,
  { versions, markers }: Pick<AllGoing, "versions" | "markers">,
): Promise<{ readonly next: FileRecord | undefined; readonly ids: readonly VersionId[] }> {
  const ids: VersionId[] = [];
  for await (const { record, hasMarker } of versionsOf(catalog, of)) {
    const { blobId } = record.blob;
    const [version, marker] = [versions.get(blobId), markers.get(blobId)];
    if (hasMarker && marker === undefined) break;
    if (marker !== undefined) ids.push(marker.id);
    if (version === undefined) return { next: record, ids };
    if (record.ended === undefined) ids.push(version.id);
  }
  return { next: undefined, ids };
}
