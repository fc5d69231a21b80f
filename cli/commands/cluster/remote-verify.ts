/**
 * `deposito remote verify`: checks a remote or a mirror. Reports which files the damage affects, and what to do next.
 */

import { timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { RemoteVerification } from "../../../client/index.ts";
import { attempt } from "../../attempt.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";

export async function verify(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts, locale } = output.texts;
  const { remotes } = session.operator();
  const all = await remotes.list({ signal });
  const named = all.find((each) => each.name.toLowerCase() === name.toLowerCase());
  // The list has no mirrors. So a name that is not in it is taken for a mirror's, and the backup that the mirror copies
  // gives the total size. The server refuses a name that is neither.
  const remote = named ?? all.find((each) => each.backup);
  const mirrorOf = named === undefined ? remote?.name : undefined;
  const totalBytes = (remote?.stored.bytes ?? 0) + (remote?.history?.bytes ?? 0);
  const transfer = (await output.openProgress(1, undefined)).start(name);
  const showProgress = (files: number, bytes: number) => {
    transfer.update(bytes, Math.max(bytes, totalBytes));
    transfer.phase(texts.checked(files));
  };
  const onProgress = ({ files, bytes, historyFiles, historyBytes }: RemoteVerification) =>
    showProgress(files + historyFiles, bytes + historyBytes);
  showProgress(0, 0);
  const result = await remotes.verify(name, { signal, onProgress });
  output.closeProgress();
  const { files, bytes, damagedFiles, backups, damagedBackups, historyFiles, historyBytes } = result;
  output.result(result, [
    texts.verified(name, files, sizeText(bytes, locale), damagedFiles),
    ...(historyFiles > 0 ? [texts.verifiedHistory(name, historyFiles, sizeText(historyBytes, locale))] : []),
    ...(backups > 0 ? [texts.verifiedBackups(name, backups, damagedBackups)] : []),
    ...(await lossLines(session, result)),
  ]);
  for (const other of result.skippedRemotes) output.note(texts.skippedRemote(name, other));
  const { mirrors: mirrorTexts } = output.texts;
  if (result.otherPoint !== undefined) {
    const time = timeWithSeconds(result.otherPoint.at);
    throw new CommandError("different", texts.otherPoint(name, time), texts.otherPointHint(name));
  }
  // A mirror counts none during its first round, and again after it has lost an object.
  if (mirrorOf !== undefined && backups === 0)
    throw new CommandError("unavailable", mirrorTexts.nothingToVerify(name), mirrorTexts.waitHint(name));
  if (damagedFiles + damagedBackups === 0) return;
  const message = damagedFiles > 0 ? texts.damaged(name, damagedFiles) : texts.damagedBackups(name);
  throw new CommandError("different", message, await adviceOn(session, result, { name, mirrorOf }));
}

/** Returns the hint for a check that found damage: what the user must do so that the next check passes. */
async function adviceOn(
  session: Session,
  { damagedBackups, damagedPoints, damagedBackupIds }: RemoteVerification,
  { name, mirrorOf }: { readonly name: string; readonly mirrorOf: string | undefined },
): Promise<string> {
  const { remotes: texts, mirrors: mirrorTexts } = session.output.texts;
  // The damaged points may be on another remote, if they need a file that is stored on the checked one.
  const store = damagedPoints[0]?.remote ?? name;
  const listed = await session.operator().remotes.backups(store, { signal: session.signal });
  const ids = listed.flatMap(({ id, hasDamage }) => (hasDamage && damagedBackupIds.includes(id) ? id : []));
  if (ids.length === 0)
    return damagedBackups === 0 && mirrorOf === undefined ? texts.damagedHint : texts.repairedHint(name);
  if (mirrorOf !== undefined) return mirrorTexts.damagedHint(name, mirrorOf);
  // The newest point cannot be deleted. If it is damaged, advise a new backup first, which may also replace some of the
  // other damaged points. Otherwise advise deleting the damaged ones.
  return ids.at(-1) === listed.at(-1)?.id ? texts.newPointHint(store, name) : texts.lossesHint(store, ids);
}

async function lossLines(
  session: Session,
  { lostFiles, losses, damagedPoints }: RemoteVerification,
): Promise<readonly string[]> {
  const { output } = session;
  const { remotes: texts } = output.texts;
  if (lostFiles === 0) return [];
  const labels = new Map<string, string | null>();
  await attempt(session, async (options) => {
    for await (const { clientId, label } of session.operator().clients(options)) labels.set(clientId, label);
  });
  const rows = losses.map(({ clientId, kind, name, points, firstAt, lastAt }) => [
    kind === "file" ? name : `${name} (${texts.lossKinds[kind]})`,
    points,
    timeWithSeconds(firstAt),
    timeWithSeconds(lastAt),
    labels.get(clientId) ?? clientId,
  ]);
  return [
    texts.losses(lostFiles, damagedPoints.length),
    ...[await output.table(texts.lossColumns, rows)].flat(),
    ...(lostFiles > losses.length ? [texts.moreLosses(lostFiles - losses.length)] : []),
  ];
}
