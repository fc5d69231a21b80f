/**
 * Formats the remotes and mirrors (together: stores) for `deposito remote ls`, and the mirrors for `deposito status`.
 */

import { ageText, timeText, timeWithSeconds } from "../../client/display/format.ts";
import { needsAttention, remoteNeedsAttention } from "../../client/display/problem-list.ts";
import { remoteStateText, stateLabel } from "../../client/display/remote-status.ts";
import { sizeText } from "../../client/display/sizes.ts";
import type { ClusterStatusJson, MirrorJson, MirrorStatusJson, RemoteJson } from "../../client/index.ts";
import type { Output } from "./output.ts";

export function mirrorStatusTable(cluster: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const rows = (cluster.mirrors ?? []).map((mirror) => {
    const { name, lastError } = mirror;
    const error = lastError === null ? "-" : `${timeText(lastError.at)}: ${lastError.message ?? lastError.code}`;
    return [name, stateText(mirror, cluster, output), untilText(mirror, output), error];
  });
  return output.table(output.texts.mirrors.statusColumns, rows);
}

export function storeTable(
  stores: readonly (RemoteJson | MirrorJson)[],
  cluster: ClusterStatusJson | undefined,
  output: Output,
): Promise<readonly string[]> {
  const { remotes: texts, mirrors: mirrorTexts, locale } = output.texts;
  const stateOf = ({ name, state, readOnly }: RemoteJson) => {
    if (readOnly) return texts.readOnly;
    const status = cluster?.remotes?.find((each) => each.name === name);
    return cluster !== undefined && status !== undefined && remoteNeedsAttention(cluster, name)
      ? remoteStateText(status, output.texts.remoteStatus)
      : (texts.states[state] ?? state);
  };
  const rows = stores.map((store) => {
    const { name, address, maxBytesPerSecond, copyEverySeconds = 0, warnAfterSeconds = 0 } = store;
    const limit = maxBytesPerSecond === 0 ? "-" : `${sizeText(maxBytesPerSecond, locale)}/s`;
    if (store.mirrorOf !== undefined || !("stored" in store)) {
      const status = cluster?.mirrors?.find((each) => each.name === name);
      const state = cluster && status ? stateText(status, cluster, output) : store.state;
      const rounds = mirrorTexts.rounds(ageText(copyEverySeconds), ageText(warnAfterSeconds));
      const until = status?.until === undefined ? "-" : mirrorTexts.until(untilText(status, output));
      return [name, `${state} (${mirrorTexts.label})`, address, "-", "-", "-", limit, "-", rounds, until];
    }
    return [
      name,
      store.backup ? `${stateOf(store)} (${store.standby ? "standby" : "backup"})` : stateOf(store),
      address,
      store.stored.files,
      sizeText(store.stored.bytes, locale),
      store.pending.files,
      limit,
      texts.scrub(store.scrubRequestsPerDay, sizeText(store.scrubBytesPerDay, locale)),
      store.backupEverySeconds === 0 ? "-" : texts.every(ageText(store.backupEverySeconds), store.keepBackups),
      [
        store.historySeconds ? ageText(store.historySeconds) : texts.historyOff,
        ...(store.protection ? [texts.protection.label] : []),
        ...(store.history ? [texts.backTo(timeText(store.history.since)), sizeText(store.history.bytes, locale)] : []),
      ].join(", "),
    ];
  });
  return output.table(texts.columns, rows);
}

/** The time of the state that a restore from the mirror would give, and how many files it would lack. */
export function untilText({ until, missingFiles }: MirrorStatusJson, output: Output): string {
  if (until === undefined) return "-";
  return timeWithSeconds(until) + (missingFiles ? `, ${output.texts.mirrors.without(missingFiles)}` : "");
}

function stateText(mirror: MirrorStatusJson, cluster: ClusterStatusJson, output: Output): string {
  const { mirrors: texts, remoteStatus: labels } = output.texts;
  const { name, state, folder, overdue, archived, promotion, emptying } = mirror;
  const parts = [
    stateLabel(labels, state, folder),
    overdue && texts.overdue,
    archived && labels.archived,
    promotion && texts.promoting,
    emptying && texts.emptying,
  ];
  const hasProblem = cluster.problems.some(
    (each) => each.code.startsWith("mirror-") && each.subject === name && needsAttention(each),
  );
  return output.styled(hasProblem ? "red" : state === "up" ? "green" : "yellow", parts.filter(Boolean).join(", "));
}
