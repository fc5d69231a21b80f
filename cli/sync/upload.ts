/** The upload direction of `deposito sync`: makes the files under a prefix in the cluster match a local folder. */

import { statSync } from "node:fs";
import { sizeText } from "../../client/display/sizes.ts";
import type { DepositResult } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import { attributesFromStats, fromSourceMetadata, toSourceMetadata } from "../fs/fs-attributes.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import { replicasText } from "../stored-files/replica-status.ts";
import { isPreconditionFailure, unlessNotFound } from "../stored-files/resolve-name.ts";
import { depositFile } from "../upload/deposit-file.ts";
import {
  type DepositSettings,
  depositByDigest,
  depositIfUnchanged,
  isUnreadable,
} from "../upload/deposit-unchanged.ts";
import type { FileWithRecord } from "../upload/remote-records.ts";
import { hasSameBytes, isSourceOf, localLeadMs } from "./compare-files.ts";
import type { Direction, SyncOutcome } from "./direction.ts";
import type { FileSelection, RemoteFile } from "./list-files.ts";
import { crossesSymlink } from "./symlinks.ts";
import type { SyncRoots } from "./sync-roots.ts";

interface UploadOptions extends Pick<FileSelection, "skipLinks"> {
  readonly replicas?: number | undefined;
  readonly keepsNewer?: boolean;
}

export function uploadDirection(
  session: Session,
  { folder, prefix }: SyncRoots,
  { replicas, skipLinks, keepsNewer = false }: UploadOptions,
): Direction {
  const { output } = session;
  const { texts } = output;
  return {
    isSource: ({ local }) => local !== undefined,
    nameOf: ({ relativePath, remote }) => remote?.name ?? prefix + relativePath,
    sizeOf: ({ local }) => local?.sizeBytes ?? 0,
    requiredWork: ({ local, remote }, precisionMs) => {
      if (local === undefined || remote === undefined || isUnreadable(remote)) return "bytes";
      const isSame =
        local.sizeBytes === remote.size &&
        isSourceOf(local, fromSourceMetadata(remote).modifiedMs, precisionMs) &&
        remote.sourceMode === (local.mode ?? remote.sourceMode);
      if (!isSame) return "bytes";
      // Update even if the replica count is equal: the record does not show whether the count is explicit, and folder
      // rules can change a default count.
      return replicas === undefined ? "nothing" : "update";
    },
    isNewerAtDestination: (pair) => localLeadMs(pair) < 0,
    needsReplicas: ({ remote }) => replicas !== undefined || isUnreadable(remote),
    apply: async ({ relativePath, local, remote }, work, transfer) => {
      if (local === undefined) return "same";
      const { path, sizeBytes } = local;
      const record = remote && { ...remote, placement: [] };
      const entry = {
        file: { path, name: remote?.name ?? prefix + relativePath, sizeBytes },
        record,
        fetchedAtMs: Number.NEGATIVE_INFINITY, // the listing may be stale by now
      };
      const updated = work === "update" && record ? await depositByDigest(session, record, { replicas }) : undefined;
      const deposit = keepsNewer ? depositOverListed : depositFile;
      const deposited = updated ?? (await deposit(session, entry, { replicas }, transfer));
      const { outcome, name, size, sha256 } = deposited;
      const result = outcomeOf(remote, outcome !== "created" && sha256 === remote?.sha256, deposited.replicas);
      const line = `${texts.outcomes[outcome]}  ${name}  ${sizeText(size, texts.locale)}  ${replicasText(deposited, texts)}`;
      if (result !== "same") output.result(deposited, line);
      return result;
    },
    predict: async (pair, work) =>
      outcomeOf(pair.remote, work === "update" || (await hasSameBytes(pair, session.signal)), replicas),
    // A file behind a skipped link was not listed, but it is not missing.
    isRemovable: ({ relativePath }) => !skipLinks || !crossesSymlink(folder, relativePath),
    remove: async ({ remote }) => {
      if (remote === undefined) return "kept";
      const { name, etag } = remote;
      // `ifMatch` protects a version that another program deposited after the listing.
      await unlessNotFound(session.batch().remove(name, { ifMatch: etag }));
      output.result({ name, outcome: "removed" }, `${texts.outcomes.removed}  ${name}`);
      return "removed";
    },
  };
}

/** Like `depositFile`, but never replaces bytes that another program deposited after the listing. */
async function depositOverListed(
  session: Session,
  entry: FileWithRecord,
  settings: DepositSettings,
  transfer: TransferProgress,
): Promise<DepositResult> {
  const { file, record } = entry;
  // A deposit by digest replaces no bytes, so it needs no condition. With one, `depositFile` would send them all.
  const source = toSourceMetadata(attributesFromStats(statSync(file.path)));
  const unchanged = record && (await depositIfUnchanged(session, entry, { ...settings, ...source }));
  if (unchanged !== undefined) return unchanged;
  const condition = record === undefined ? { ifNoneMatch: "*" } : { ifMatch: record.etag };
  try {
    return await depositFile(session, entry, { ...settings, ...condition }, transfer);
  } catch (error) {
    if (!isPreconditionFailure(error)) throw error;
    // A key that may only add files gets the same refusal.
    const current = await unlessNotFound(session.client().stat(file.name, { signal: session.signal }));
    if (current?.etag === record?.etag) throw error;
    const { changed, changedHint } = session.output.texts.syncNewer;
    throw new CommandError("conflict", changed(file.name), changedHint);
  }
}

function outcomeOf(before: RemoteFile | undefined, isSameBytes: boolean, replicas: number | undefined): SyncOutcome {
  if (before === undefined || isUnreadable(before) || !isSameBytes) return "copied";
  return replicas === undefined || replicas === before.replicas ? "same" : "recounted";
}
