import { DepositoError } from "../base/errors.ts";
import type { Version } from "../base/ids.ts";
import { fileRange, keyAfter } from "../catalog/keys.ts";
import { type FileName, formerName, formerNamesOf } from "../catalog/names.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { fileOfRow, type Row, readFile } from "../catalog/tables.ts";
import type { FileRecord } from "../catalog/types.ts";
import { requireWrite } from "./allowed.ts";
import { LockedFiles } from "./locked-files.ts";
import { BatchOrders } from "./many/batch-orders.ts";
import type { ManyCommands } from "./many/many-commands.ts";
import type { DepotOptions } from "./options.ts";
import { proposeAllAs } from "./propose.ts";
import { fileNotFound } from "./record.ts";
import type { Asked } from "./types.ts";
import { readVersion } from "./versions.ts";

export interface VersionsRemoval extends Pick<Asked, "grant" | "hasLeft"> {
  /** Where the request may be repeated: then it removes none that came since. */
  readonly commands?: ManyCommands | undefined;
  readonly name: FileName;
  /** Left out: all former ones. */
  readonly version: Version | undefined;
}

const atOnce = 64;

/**
 * Removes former versions for good; the file itself stays, and so does what is locked.
 * @throws {DepositoError} `file-not-found`: there is none; `invalid-query`: the version is the file as it is now; `forbidden`: some
 *   are locked, or the key may not; `no-quorum`
 */
export async function removeVersions(options: DepotOptions, removal: VersionsRemoval): Promise<void> {
  const { grant, name, version, commands } = removal;
  const { catalog } = options.replication;
  requireWrite(grant, name);
  const removed = commands?.before(catalog)?.effects;
  if (version !== undefined) {
    // One that is there was refused, and is again.
    if (removed !== undefined && readFile(catalog, grant.clientId, formerName(name, version)) === undefined) return;
    const record = readVersion(catalog, grant, { name, version });
    if (record.ended !== undefined) return await removeFormer(options, removal, [record]);
    throw new DepositoError("invalid-query", `version ${version} is the file as it is now: delete the file`);
  }
  // The newest stand first, so those that came since the first attempt are in front of what it removed.
  const last = [...(removed?.keys() ?? [])].toSorted().at(-1) ?? "";
  const range = fileRange(grant.clientId, formerNamesOf(name), undefined);
  const locked = new LockedFiles(options.clock.wallMs());
  let [from, isThere]: [Uint8Array | undefined, boolean] = [range.from, removed !== undefined];
  while (from !== undefined) {
    const rows: readonly Row[] = await catalog.range({ ...range, from, limit: atOnce });
    const free = rows.map(fileOfRow).filter((file) => !locked.takes(file) && file.name > last);
    await removeFormer(options, removal, free);
    const end = rows.at(-1);
    isThere ||= end !== undefined;
    from = end && keyAfter(end.key);
  }
  if (!isThere) throw fileNotFound();
  const refusal = locked.refusal("all others are removed");
  if (refusal !== undefined) throw refusal;
}

async function removeFormer(
  { replication, clock }: DepotOptions,
  { grant, hasLeft, commands }: VersionsRemoval,
  files: readonly FileRecord[],
): Promise<void> {
  if (files.length === 0) return;
  const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
  const terms = { preconditions, at: clock.wallMs(), asker: { hasLeft } };
  const removals = files.map(({ clientId, name }) => ({ type: "remove", clientId, name, ...terms }) as const);
  // Another request may have removed it.
  for (const outcome of await proposeAllAs(grant, new BatchOrders(replication, commands), removals))
    if (outcome.type === "refused" && outcome.code !== "file-not-found") throw refusalError(outcome);
}
