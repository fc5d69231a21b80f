/** What `deposito remote add`, `set`, `ls`, `backup` and `remove` do for a mirror. */

import { isFolderAddress } from "../../../client/base/remote-address.ts";
import { ageText } from "../../../client/display/format.ts";
import { restoreCommand, restoreNotes } from "../../../client/display/restore-command.ts";
import type { AddMirrorRequest, MirrorEdit, MirrorJson, RemoteBackup, RemoteEdit } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { WaitOptions } from "../../options/common-options.ts";
import { requireConsent } from "../../output/confirm.ts";
import { mirrorSettingsTable, untilText } from "../../output/mirror-table.ts";
import type { Session } from "../../session.ts";
import { waitTimeoutError } from "../../stored-files/replica-status.ts";
import { findMirror, watchMirror } from "./mirror-watch.ts";
import { type RemoteCredentials, readRemoteCredentials } from "./remote-credentials.ts";
import { withFolder } from "./remote-folder.ts";

/** Both are in seconds. */
export interface MirrorOptions {
  readonly copyEvery?: number;
  readonly warnAfter?: number;
}

/** @throws {CommandError} `usage` if `edit` has a field that only a remote has */
function mirrorEditOf({ output }: Session, name: string, edit: RemoteEdit, options: MirrorOptions): MirrorEdit {
  const { address, region, addressing, caCertificate, credentials, maxBytesPerSecond, ...others } = edit;
  const { mirrors: texts } = output.texts;
  if (Object.values(others).some((value) => value !== undefined))
    throw new CommandError("usage", texts.notForMirror(name), texts.notForMirrorHint);
  const periods = { copyEverySeconds: options.copyEvery, warnAfterSeconds: options.warnAfter };
  return { address, region, addressing, caCertificate, credentials, maxBytesPerSecond, ...periods };
}

export async function addMirror(
  session: Session,
  { name, ...request }: RemoteEdit & Pick<AddMirrorRequest, "name" | "address">,
  options: MirrorOptions,
): Promise<void> {
  const { output, signal } = session;
  const { mirrors: texts, remotes: remoteTexts, locale } = output.texts;
  const { address } = request;
  const edit = mirrorEditOf(session, name, request, options);
  const add = (credentials: RemoteCredentials) =>
    session.operator().mirrors.add({ ...edit, name, address, credentials }, { signal });
  const added = await (isFolderAddress(address)
    ? withFolder(session, address, add)
    : add(readRemoteCredentials(process.env)));
  output.result(added, [
    texts.added(added.name, added.address, added.mirrorOf),
    remoteTexts.restoreWith(restoreCommand(added)),
    ...restoreNotes(locale, address),
  ]);
  output.note(texts.sameKey(added.mirrorOf));
  if (added.keepsVersions)
    output.warning({ warning: "bucket-keeps-versions", remote: added.name }, remoteTexts.keepsVersions);
  output.note(texts.fills(added.name));
}

/** Returns false if `name` is no mirror. */
export async function changeIfMirror(
  session: Session,
  name: string,
  change: RemoteEdit,
  options: MirrorOptions,
): Promise<boolean> {
  const { output, signal } = session;
  const hasPeriod = (options.copyEvery ?? options.warnAfter) !== undefined;
  if (!hasPeriod && Object.values(change).every((value) => value === undefined)) return false;
  if ((await findMirror(session, name)) === undefined) {
    if (!hasPeriod) return false;
    throw new CommandError("usage", output.texts.mirrors.onlyForMirror("--copy-every, --warn-after", name));
  }
  const edit = mirrorEditOf(session, name, change, options);
  const { address = "" } = edit;
  const set = (credentials = edit.credentials) =>
    session.operator().mirrors.set(name, { ...edit, credentials }, { signal });
  await printMirrors(session, [await (isFolderAddress(address) ? withFolder(session, address, set) : set())]);
  return true;
}

export async function printMirrors(
  session: Session,
  mirrors: readonly MirrorJson[],
  before: string[] = [],
): Promise<void> {
  const { output, signal } = session;
  if (output.isJson) for (const mirror of mirrors) output.result(mirror, "");
  if (output.isJson || mirrors.length === 0) return;
  const cluster = await session.operator().cluster({ signal });
  output.result(mirrors, [...before, ...(await mirrorSettingsTable(mirrors, cluster, output))]);
}

/** Waits until the mirror has the point, or a later one. */
export async function awaitCopy(session: Session, mirror: MirrorJson, { index = 0, at }: RemoteBackup): Promise<void> {
  const { output, signal } = session;
  const { mirrors: texts } = output.texts;
  const { name } = mirror;
  output.note(texts.copying(name, ageText(mirror.copyEverySeconds)));
  for await (const status of watchMirror(session, mirror, texts.goesOn)) {
    const backups = await session.operator().remotes.backups(name, { signal });
    const point = backups.findLast((each) => each.kind === "point" && each.index >= index);
    if (point?.hasDamage)
      throw new CommandError("unavailable", texts.damagedPoint(name), texts.verifyHint(mirror.mirrorOf));
    if (point !== undefined && status.archived)
      return output.warning({ warning: "mirror-archived", remote: name }, texts.hasArchived(name));
    if (point !== undefined && (status.until ?? "") >= at)
      return output.note(texts.has(name, untilText(status, output)));
  }
  throw new CommandError("conflict", texts.gone(name));
}

interface RemoveOptions extends WaitOptions {
  readonly cancel?: boolean;
  readonly dryRun?: boolean;
  readonly acceptDataLoss?: boolean;
  readonly delete?: boolean;
}

/** Returns false if `name` is no mirror. */
export async function removeIfMirror(session: Session, name: string, options: RemoveOptions): Promise<boolean> {
  const { output, signal } = session;
  const { mirrors: texts } = output.texts;
  const { mirrors } = session.operator();
  const mirror = await findMirror(session, name);
  if (mirror === undefined) return false;
  if (options.acceptDataLoss) throw new CommandError("usage", texts.removalLosesNothing);
  if (options.cancel) output.result(await mirrors.cancel(name, { signal }), texts.stays(mirror.name));
  else if (options.delete) await empty(session, mirror, options);
  else if (options.dryRun) output.result({ name: mirror.name, done: false }, texts.wouldForget(mirror.name));
  else output.result(await mirrors.remove(name, { signal }), texts.forgotten(mirror.name, mirror.address));
  return true;
}

async function empty(session: Session, mirror: MirrorJson, options: RemoveOptions): Promise<void> {
  const { output, signal } = session;
  const { mirrors: texts } = output.texts;
  const { mirrors, remotes } = session.operator();
  const { name } = mirror;
  const backup = (await remotes.list({ signal })).find((each) => each.name === mirror.mirrorOf);
  if (backup?.protection) throw new CommandError("conflict", texts.isProtected(backup.name), texts.isProtectedHint);
  if (mirror.unknownBackups) throw new CommandError("conflict", texts.hasUnknown(name), texts.hasUnknownHint(name));
  const plan = texts.wouldEmpty(name, (await remotes.backups(name, { signal })).length, mirror.mirrorOf);
  if (options.dryRun) return output.result({ name, done: false }, plan);
  await requireConsent(session, [plan]);
  const started = await mirrors.remove(name, { deleteObjects: true, signal });
  if (!options.wait) return output.result(started, texts.emptyingStarted(name));
  output.note(texts.emptyingStarted(name));
  const deadlineMs = performance.now() + 1000 * options.waitLimit;
  for await (const { emptying } of watchMirror(session, mirror, texts.goesOn)) {
    if (!emptying) throw new CommandError("conflict", texts.cancelled(name));
    if (performance.now() > deadlineMs) throw waitTimeoutError(session, name, options);
  }
  output.result({ name, done: true }, texts.emptied(name));
}
