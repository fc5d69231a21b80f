import { depositFile } from "../deposit-file.ts";
import { sizeText } from "../format.ts";
import { isMissing } from "../found-name.ts";
import { factsOfSource } from "../own-facts.ts";
import { replicasText } from "../replicas.ts";
import type { Session } from "../session.ts";
import { depositAgain, isGone } from "../standing-file.ts";
import type { Direction, SyncOutcome } from "./direction.ts";
import { hasLinkOnTheWay } from "./links.ts";
import { hasSameBytes, isSourceOf } from "./same-file.ts";
import type { Choice, RemoteFile } from "./side-files.ts";
import type { Sides } from "./sides.ts";

/** From a folder here into the cluster. */
export function upward(
  session: Session,
  { folder, prefix }: Sides,
  { replicas, skipLinks }: Pick<Choice, "skipLinks"> & { readonly replicas?: number | undefined },
): Direction {
  const { output } = session;
  const { texts } = output;
  return {
    isSource: ({ local }) => local !== undefined,
    nameOf: ({ place, remote }) => remote?.name ?? prefix + place,
    sizeOf: ({ local }) => local?.sizeBytes ?? 0,
    needOf: ({ local, remote }, stepMs) => {
      if (local === undefined || remote === undefined || isGone(remote)) return "bytes";
      const isSame =
        local.sizeBytes === remote.size &&
        isSourceOf(local, factsOfSource(remote).modifiedMs, stepMs) &&
        remote.sourceMode === (local.mode ?? remote.sourceMode);
      if (!isSame) return "bytes";
      // Also where the count is the same: a record does not show whether it was chosen, and rules change one that was not.
      return replicas === undefined ? "nothing" : "update";
    },
    bring: async ({ place, local, remote }, need, transfer) => {
      if (local === undefined) return "same";
      const { path, sizeBytes } = local;
      const record = remote && { ...remote, placement: [] };
      const known = {
        file: { path, name: remote?.name ?? prefix + place, sizeBytes },
        record,
        askedAtMs: Number.NEGATIVE_INFINITY, // the list may be old by now
      };
      const updated = need === "update" && record ? await depositAgain(session, record, { replicas }) : undefined;
      const answer = updated ?? (await depositFile(session, known, { replicas }, transfer));
      const { outcome, name, size, sha256 } = answer;
      const result = outcomeOf(remote, outcome !== "created" && sha256 === remote?.sha256, answer.replicas);
      const words = `${texts.outcomes[outcome]}  ${name}  ${sizeText(size, texts.locale)}  ${replicasText(answer, texts)}`;
      if (result !== "same") output.result(answer, words);
      return result;
    },
    predict: async (pair, need) =>
      outcomeOf(pair.remote, need === "update" || (await hasSameBytes(pair, session.signal)), replicas),
    // What a link stands for here is left out, and not missing.
    isRemovable: ({ place }) => !skipLinks || !hasLinkOnTheWay(folder, place),
    remove: async ({ remote }) => {
      if (remote === undefined) return "kept";
      const { name, etag } = remote;
      // What another program has deposited since stays.
      await session
        .together()
        .remove(name, { ifMatch: etag })
        .catch((error: unknown) => {
          if (!isMissing(error)) throw error;
        });
      output.result({ name, outcome: "removed" }, `${texts.outcomes.removed}  ${name}`);
      return "removed";
    },
  };
}

function outcomeOf(before: RemoteFile | undefined, isSameBytes: boolean, replicas: number | undefined): SyncOutcome {
  if (before === undefined || isGone(before) || !isSameBytes) return "copied";
  return replicas === undefined || replicas === before.replicas ? "same" : "recounted";
}
