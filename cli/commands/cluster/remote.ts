/** `deposito remote`: lets an operator manage the S3 buckets and folders that hold encrypted replicas. */

import { type Command, InvalidArgumentError, Option } from "commander";
import {
  isFolderAddress,
  parseRemoteAddress,
  remoteNamePattern,
  remoteNameRule,
} from "../../../client/base/remote-address.ts";
import { ageText, timeText } from "../../../client/display/format.ts";
import { restoreCommand, restoreNotes } from "../../../client/display/restore-command.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import {
  type AddedMirror,
  type AddedRemote,
  DepositoProblem,
  type MirrorJson,
  type RemoteEdit,
  type RemoteJson,
  type RemotePruning,
} from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import { addressingOption, integerParser, parseByteSize } from "../../options/common-options.ts";
import { DeletingPeriod } from "../../options/deleting-period.ts";
import { durationParser } from "../../options/duration.ts";
import { requireConsent } from "../../output/confirm.ts";
import { storeTable } from "../../output/store-tables.ts";
import { loadCaCertificates } from "../../profile/certificate-authority.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { noteLevel } from "./mirror-watch.ts";
import { addRemoteBackup, followBackup } from "./remote-backup.ts";
import { type RemoteCredentials, readRegion, readRemoteCredentials } from "./remote-credentials.ts";
import { withFolder } from "./remote-folder.ts";
import { addRemoteHandOver } from "./remote-hand-over.ts";
import { addRemotePoints, noteProtection } from "./remote-points.ts";
import { addRemotePromote } from "./remote-promote.ts";
import { addRemoteRemove } from "./remote-remove.ts";
import { verify } from "./remote-verify.ts";

interface SettingOptions extends CommonOptions {
  readonly region?: string;
  readonly addressing?: RemoteEdit["addressing"];
  readonly storeCa?: string;
  readonly scrubRequests?: number;
  readonly scrubBytes?: number;
  readonly keepBackups?: number;
  readonly protect?: boolean;
  /** These four are in seconds. */
  readonly backupEvery?: number;
  readonly history?: number;
  readonly copyEvery?: number;
  readonly warnAfter?: number;
}

interface AddOptions extends SettingOptions {
  readonly backup?: true;
  readonly standby?: true;
  readonly detach?: true;
  readonly mirror?: true;
}

interface SetOptions extends SettingOptions {
  readonly address?: string;
  readonly credentials?: true;
  readonly rotateKey?: true;
  readonly takeOver?: true;
  readonly acknowledgeLoss?: true;
  readonly standby?: boolean;
  readonly acceptDataLoss?: true;
}

const settingRules = {
  "--region": "always",
  "--addressing": "always",
  "--store-ca": "always",
  "--limit-rate": "always",
  "--copy-every": "always",
  "--warn-after": "always",
  "--scrub-requests": "always",
  "--scrub-bytes": "always",
  "--backup-every": "always",
  "--keep-backups": "always",
  "--history": "always",
  "--protect": "always",
  "--no-protect": "always",
} as const;

export function addRemote(program: Command): void {
  const remote = program
    .command("remote")
    .summary("back up to a folder or another S3 service, or keep replicas there")
    .description(
      "A remote is a folder on another disk, or a bucket of any S3 service. Everything there is encrypted. With " +
        "--backup, it is the server's backup: all files, users and rules, with a history of recovery points. With " +
        "--mirror, it is a copy of that backup. Otherwise it is cold storage, for the folders whose rule names it. " +
        "Every client can list the names; all else is for the cluster's administrators.",
    );
  const add = remote
    .command("add")
    .argument("<name>", "the name for rules and S3 storage classes, such as offsite", parseName)
    .argument("<address>", "URL/BUCKET[/PREFIX], such as https://s3.example.com/offsite, or a folder's absolute path")
    .summary("add a remote; with --backup, back up all files to it")
    .description(
      "Adds an empty bucket or prefix as a remote, with the key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The " +
        "cluster first tries every kind of request there. Prints the recovery key, once. A folder needs --backup or " +
        "--mirror, and no key; run the command on the server's machine.",
    )
    .option("--backup", "keep an extra copy of every client's files there, and show the progress; can be repeated")
    .addOption(
      new Option("--standby", "like --backup, with a point every 10 s, for a lender that can take over").implies({
        backup: true,
      }),
    )
    .option("--mirror", "keep a copy of the backup there, with its history")
    .option("--detach", "with --backup or --standby: do not wait for the uploads")
    .option("-f, --force", "skip the confirmation for a folder on the disk that holds the data");
  clusterCommand(withSettings(add, " (default: AWS_REGION, or us-east-1)"), {
    ...settingRules,
    "--backup": "always",
    "--standby": "always",
    "--mirror": {
      conflicts: [
        "--standby",
        "--backup",
        "--scrub-requests",
        "--scrub-bytes",
        "--backup-every",
        "--keep-backups",
        "--history",
        "--protect",
        "--no-protect",
      ],
    },
    "--copy-every": { needs: ["--mirror"] },
    "--warn-after": { needs: ["--mirror"] },
    "--force": "always",
    "--detach": { needs: ["--backup"] },
  }).run(addOne);
  clusterCommand(
    remote
      .command("ls")
      .summary("list the remotes")
      .description("Lists the remotes. Only the cluster's administrators see more than the names."),
  ).run(list);
  const set = remote
    .command("set <name>")
    .summary("change a remote's or mirror's credentials, address or settings")
    .description("Changes what is given and keeps the rest. New credentials and a new address are tried first.")
    .option("--credentials", "use the key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from now on")
    .option("--address <address>", "reach the same objects at this URL/BUCKET[/PREFIX], or in this folder")
    .option("--accept-data-loss", "with --address: accept that it lacks some of the objects")
    .option("-f, --force", "skip the confirmation, as for settings that delete recovery points")
    .option("--rotate-key", "encrypt new objects with a new key, and print the new recovery key")
    .option("--standby", "make this backup a standby, with a point every 10 s")
    .option("--no-standby", "make it an ordinary backup again, with a point every 15 minutes")
    .option("--acknowledge-loss", "end the warning about lost recovery points, until the next loss")
    .option("--take-over", "after a restore or a rollback: become the only cluster that writes and deletes there");
  clusterCommand(withSettings(set, ""), {
    ...settingRules,
    "--credentials": "always",
    "--address": "always",
    "--accept-data-loss": { needs: ["--address"] },
    "--force": "always",
    "--rotate-key": "always",
    "--standby": "always",
    "--no-standby": "always",
    "--take-over": "always",
    "--acknowledge-loss": "always",
  }).run(change);
  clusterCommand(
    remote
      .command("verify <name>")
      .summary("read and check everything on a remote")
      .description(
        "Reads every backup and replica on the remote, whatever the scrub's budget. Exits with 7 if any is damaged, " +
          "and with 6 for a mirror that has no backup.",
      ),
  ).run(verify);
  addRemoteBackup(remote);
  addRemoteHandOver(remote);
  addRemotePoints(remote);
  addRemotePromote(remote);
  addRemotePrune(remote);
  addRemoteRemove(remote);
}

function withSettings(command: Command, defaultRegion: string): Command {
  return command
    .option("--region <name>", `the S3 service's region${defaultRegion}`)
    .addOption(addressingOption())
    .option(
      "--store-ca <file>",
      "the CA certificate to verify the S3 service with; system means the system's authorities",
    )
    .option("--limit-rate <size>", "each node's bytes per second, such as 10MiB; 0 means no limit", parseByteSize)
    .option("--copy-every <time>", "for a mirror: the pause between two rounds; 5m at first", durationParser(365))
    .option(
      "--warn-after <time>",
      "for a mirror: how long it may lag; 1d at first, or 10d for a folder",
      durationParser(365),
    )
    .option("--scrub-requests <count>", "the requests that the scrub may send in a day", integerParser(0))
    .option("--scrub-bytes <size>", "the bytes that the scrub may read in a day, such as 1GiB", parseByteSize)
    .option("--backup-every <time>", "how often to make a backup there, such as 15m; 0 means never", (text) =>
      text === "0" ? 0 : durationParser(365)(text),
    )
    .option(
      "--keep-backups <count>",
      "how many of the latest backups to keep, besides the history",
      integerParser(1, 100),
    )
    .addOption(
      new DeletingPeriod(
        "--history <time>",
        "how far back to keep recovery points, or off; a new backup without --keep-backups gets 30d",
        (text) => (text === "off" ? 0 : durationParser(730)(text)),
      ),
    )
    .option(
      "--protect",
      "let no request erase the history within 7 days, as for every new backup; cancels changes that wait",
    )
    .option("--no-protect", "do without that; an existing protection ends after 7 days");
}

function parseName(text: string): string {
  if (remoteNamePattern.test(text)) return text;
  throw new InvalidArgumentError(`It ${remoteNameRule}.`);
}

/**
 * Checks the address here and not in a Commander parser. Commander's error would print the address, which may hold a
 * password.
 */
function checkAddress(text: string): string {
  const address = parseRemoteAddress(text);
  if ("problem" in address) throw new CommandError("usage", `the address ${address.problem}`);
  return text;
}

function settingsOf({ output }: Session, options: SettingOptions): RemoteEdit {
  return {
    region: options.region,
    addressing: options.addressing,
    caCertificate: options.storeCa === "system" ? "" : loadCaCertificates(options.storeCa, {}, output.texts),
    maxBytesPerSecond: options.limitRate,
    scrubRequestsPerDay: options.scrubRequests,
    scrubBytesPerDay: options.scrubBytes,
    backupEverySeconds: options.backupEvery,
    keepBackups: options.keepBackups,
    historySeconds: options.history,
    protect: options.protect,
    copyEverySeconds: options.copyEvery,
    warnAfterSeconds: options.warnAfter,
  };
}

async function addOne(session: Session, name: string, address: string, options: AddOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts, mirrors: mirrorTexts, locale } = output.texts;
  const operator = session.operator();
  const isFolder = isFolderAddress(address);
  const request = {
    ...settingsOf(session, options),
    name,
    address: checkAddress(address),
    region: options.region ?? (isFolder ? undefined : readRegion(process.env)),
    backup: options.backup,
    standby: options.standby,
  };
  const add = (credentials: RemoteCredentials): Promise<AddedRemote | AddedMirror> =>
    (options.mirror ? operator.mirrors : operator.remotes).add({ ...request, credentials }, { signal });
  const added = await (isFolder ? withFolder(session, address, add) : add(readRemoteCredentials(process.env)));
  const restore = [texts.restoreWith(restoreCommand(added)), ...restoreNotes(locale, address)];
  if (added.keepsVersions)
    output.warning({ warning: "bucket-keeps-versions", remote: added.name }, texts.keepsVersions);
  if ("recoveryKey" in added) return await introduce(session, added, restore, options);
  output.result(added, [mirrorTexts.added(added.name, added.address, added.mirrorOf), ...restore]);
  output.note(mirrorTexts.sameKey(added.mirrorOf));
  output.note(mirrorTexts.fills(added.name));
  noteLevel(session, await operator.cluster({ signal }));
}

/** Prints a new remote with its recovery key and the next steps. For a backup, then shows the uploads' progress. */
async function introduce(session: Session, added: AddedRemote, restore: string[], options: AddOptions): Promise<void> {
  const { output } = session;
  const { remotes: texts } = output.texts;
  const lines = [texts.added(added.name, added.address), texts.recoveryKey(added.recoveryKey)];
  output.result(added, added.backup ? [...lines, ...restore] : lines);
  output.note(added.backup ? texts.keepForRestore : texts.keepKey);
  output.note(added.backup ? texts.backupCovers : texts.nextStep(added.name));
  if (added.standby) output.note(texts.standsBy);
  if (added.historySeconds) output.note(texts.keepsHistory(added.name, ageText(added.historySeconds)));
  else if (added.backup && !added.protection) output.note(texts.keepsNoHistory(added.keepBackups));
  noteProtection(session, added);
  if (added.backup && !options.detach) await followBackup(session, added.name);
}

async function change(session: Session, name: string, options: SetOptions): Promise<void> {
  const { remotes: texts } = session.output.texts;
  const folder = isFolderAddress(options.address ?? "") ? options.address : undefined;
  if (folder !== undefined && options.credentials) throw new CommandError("usage", texts.folderHasNoKey);
  const edit: RemoteEdit = {
    ...settingsOf(session, options),
    address: options.address === undefined ? undefined : checkAddress(options.address),
    credentials: options.credentials && readRemoteCredentials(process.env),
    rotateKey: options.rotateKey,
    takeOver: options.takeOver,
    acknowledgeLoss: options.acknowledgeLoss,
    standby: options.standby,
    acceptDataLoss: options.acceptDataLoss,
  };
  if (Object.values(edit).every((value) => value === undefined))
    throw new CommandError("usage", texts.nothingToChange(name), texts.nothingToChangeHint);
  const set = (credentials = edit.credentials) =>
    session.operator().remotes.set(name, { ...edit, credentials }, { signal: session.signal });
  const changed = await (folder === undefined ? set() : withFolder(session, folder, set));
  // Only a mirror is printed with the cluster's status. A remote may have a new recovery key, and a failure to read the
  // status must not keep that key from being printed.
  await print(session, [changed], changed.mirrorOf !== undefined);
  if ((edit.protect ?? edit.historySeconds ?? edit.keepBackups) !== undefined) noteProtection(session, changed);
  if (changed.keptBackups) session.output.note(texts.keptBackups(changed.name, changed.keptBackups));
  if (changed.recoveryKey === undefined) return;
  if (!session.output.isJson) session.output.result(changed, texts.recoveryKey(changed.recoveryKey));
  session.output.note(texts.keepKey);
  if (changed.needsOldKey) throw new CommandError("unavailable", texts.needsOldKey, texts.needsOldKeyHint(name));
  session.output.note(texts.oldKeyReplaced);
}

async function list(session: Session): Promise<void> {
  const { output, signal } = session;
  let count: number;
  try {
    const { remotes, mirrors } = session.operator();
    const stores = [...(await remotes.list({ signal })), ...(await mirrors.list({ signal }))];
    await print(session, stores);
    count = stores.length;
  } catch (error) {
    if (!(error instanceof DepositoProblem && error.slug === "forbidden")) throw error;
    const names = await session.client().rules.remotes({ signal });
    for (const name of names) output.result({ name }, name);
    count = names.length;
  }
  if (count === 0) output.note(output.texts.remotes.none);
}

async function print(session: Session, stores: readonly (RemoteJson | MirrorJson)[], withStatus = true): Promise<void> {
  const { output, signal } = session;
  if (output.isJson) for (const store of stores) output.result(store, "");
  if (output.isJson || stores.length === 0) return;
  const cluster = withStatus ? await session.operator().cluster({ signal }) : undefined;
  output.result(stores, await storeTable(stores, cluster, output));
}

interface PruneOptions extends CommonOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
}

/** `deposito remote prune`: deletes the backups and objects on a remote that the cluster does not know. */
function addRemotePrune(remote: Command): void {
  const command = remote
    .command("prune <name>")
    .summary("delete what the cluster does not know on a remote")
    .description(
      "Deletes the backups and objects that this cluster did not write, or has forgotten in a rollback. After a " +
        "restore or a take-over, they may hold the only copy of files.",
    )
    .option("--dry-run", "only list what would be deleted")
    .option("-f, --force", "skip the confirmation");
  clusterCommand(command, { "--dry-run": { conflicts: ["--force"] }, "--force": "always" }).run(prune);
}

async function prune(session: Session, name: string, { dryRun = false, force }: PruneOptions): Promise<void> {
  const { output, signal } = session;
  const { remotes: texts } = output.texts;
  const { remotes } = session.operator();
  if (!dryRun && force !== true) {
    const plan = await remotes.prune(name, { dryRun: true, signal });
    if (plan.backups.length + plan.objects > 0)
      await requireConsent(session, [...describe(session, plan, true), texts.pruneRisk]);
  }
  const result = await remotes.prune(name, { dryRun, signal });
  output.result({ name, dryRun, ...result }, describe(session, result, dryRun));
  if (result.keptFor.length > 0)
    throw new CommandError("conflict", texts.objectsKept(result.keptFor.join(", ")), texts.objectsKeptHint);
}

function describe({ output }: Session, { backups, objects, bytes }: RemotePruning, isPlan: boolean): string[] {
  const { remotes: texts, locale } = output.texts;
  return [
    (isPlan ? texts.wouldPrune : texts.pruned)(backups.length, objects, sizeText(bytes, locale)),
    ...backups.map(({ id, at, bytes }) => `  ${id}  ${at === null ? "?" : timeText(at)}  ${sizeText(bytes, locale)}`),
  ];
}
