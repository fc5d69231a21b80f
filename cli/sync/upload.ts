/** The upload direction of `deposito sync`: makes the files under a prefix in the cluster match a local folder. */

import { sizeText } from "../../client/display/sizes.ts";
import { fromSourceMetadata } from "../fs/fs-attributes.ts";
import type { Session } from "../session.ts";
import { replicasText } from "../stored-files/replica-status.ts";
import { unlessNotFound } from "../stored-files/resolve-name.ts";
import { depositFile } from "../upload/deposit-file.ts";
import { depositByDigest, isUnreadable } from "../upload/deposit-unchanged.ts";
import { hasSameBytes, isSourceOf } from "./compare-files.ts";
import type { Direction, SyncOutcome } from "./direction.ts";
import type { FileSelection, RemoteFile } from "./list-files.ts";
import { crossesSymlink } from "./symlinks.ts";
import type { SyncRoots } from "./sync-roots.ts";

export function uploadDirection(
  session: Session,
  { folder, prefix }: SyncRoots,
  { replicas, skipLinks }: Pick<FileSelection, "skipLinks"> & { readonly replicas?: number | undefined },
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
      const deposited = updated ?? (await depositFile(session, entry, { replicas }, transfer));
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

function outcomeOf(before: RemoteFile | undefined, isSameBytes: boolean, replicas: number | undefined): SyncOutcome {
  if (before === undefined || isUnreadable(before) || !isSameBytes) return "copied";
  return replicas === undefined || replicas === before.replicas ? "same" : "recounted";
}
