/** `deposito remote verify`: checks a remote, and says what its damage costs. */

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
  const remote = (await remotes.list({ signal })).find((each) => each.name.toLowerCase() === name.toLowerCase());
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
  // A name that has passed the check, and is no remote's, is a mirror's.
  const mirrorHint = remote === undefined ? mirrorTexts.damagedHint(name) : undefined;
  // A mirror counts none during its first round, and again after it has lost an object.
  if (remote === undefined && backups === 0)
    throw new CommandError("unavailable", mirrorTexts.nothingToVerify(name), mirrorTexts.waitHint(name));
  if (damagedFiles > 0)
    throw new CommandError("different", texts.damaged(name, damagedFiles), mirrorHint ?? texts.damagedHint);
  if (damagedBackups === 0) return;
  const [point] = result.damagedPoints;
  const hint = point === undefined ? texts.damagedBackupsHint(name) : texts.lossesHint(point.remote);
  throw new CommandError("different", texts.damagedBackups(name), mirrorHint ?? hint);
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
