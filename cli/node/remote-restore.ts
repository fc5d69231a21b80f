/**
 * The command line's part of `deposito restore --from-remote`: reads the address, the credentials and the recovery key,
 * and describes the restored backup. An export and a standby's take-over use parts of it too.
 *
 * `--from-remote` names a bucket, a folder, or a *lent* directory. `deposito lend` offers such a directory to another
 * server as an S3 bucket, which the code calls a *loan*. A lent directory is read through that bucket, and has the
 * bucket's credentials itself.
 */

import { readProviderAddress } from "../../client/base/provider-address.ts";
import { formatRemoteAddress, isFolderAddress, parseRemoteAddress } from "../../client/base/remote-address.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { remoteEdit } from "../../client/wire/remotes.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { readTextFile } from "../../node/config/settings-file.ts";
import { lentSource, type RemoteBackup, type RemoteSource } from "../../node/server/server.ts";
import { noFolderKey } from "../../node/storage/system/folder-marker.ts";
import { readRegion, readRemoteCredentials } from "../commands/cluster/remote-credentials.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Output } from "../output/output.ts";
import { loadCaCertificates } from "../profile/certificate-authority.ts";
import { textsFor } from "../texts/texts.ts";
import { warn } from "./warn.ts";

type RemoteAddress = RemoteSource["address"];

export interface RemoteRestoreFlags {
  readonly fromRemote: string;
  readonly recoveryKeyFile?: string | undefined;
  readonly region?: string | undefined;
  readonly addressing?: RemoteAddress["addressing"];
  readonly storeCa?: string | undefined;
  readonly backup?: string | undefined;
  readonly asOf?: Date | undefined;
  readonly oldAccess?: boolean | undefined;
  readonly readOnly?: boolean | undefined;
  readonly onDemand?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
  readonly encryptionKeyLost?: boolean | undefined;
}

export function remoteWarnings(output: Output): Pick<RemoteSource, "onDamaged" | "onDamagedOwner" | "onThrottled"> {
  return {
    onDamaged: (backupId, { message }) =>
      warn(output, { warning: "damagedBackup", backupId }, `passing over backup ${backupId}: ${message}`),
    onDamagedOwner: ({ message }) => warn(output, { warning: "damagedOwner" }, message),
    onThrottled: ({ message }) =>
      warn(output, { warning: "busyRemote" }, `waiting for the remote, which is busy (${message})`),
  };
}

/**
 * Turns the flags and variables into all that a restore needs to read the remote. May prompt for the recovery key.
 * @throws {DepositoError} with advice; {CommandError} `usage`
 */
export async function readRemoteSource(
  flags: RemoteRestoreFlags,
  variables: NodeJS.ProcessEnv,
  stop: AbortSignal,
  output: Output,
): Promise<RemoteSource> {
  const [address, isPath] = [addressOf(flags, variables), isFolderAddress(flags.fromRemote)];
  const lent = isPath ? await lentSource(address.bucket) : undefined;
  return {
    address: lent ? { ...lent.address, caCertificate: address.caCertificate } : address,
    credentials: lent?.credentials ?? (isPath ? noFolderKey : readRemoteCredentials(variables)),
    stoppedLoan: lent?.stoppedLoan,
    onDamagedLoan: (line) => warn(output, { warning: "restore" }, line),
    isOnOwnMachine: lent !== undefined && !flags.readOnly,
    recoveryKey: await readRecoveryKey(flags.recoveryKeyFile, variables, stop),
    backupId: flags.backup,
    asOfMs: flags.asOf?.getTime(),
    hasOldAccess: flags.oldAccess,
    isEncryptionKeyLost: flags.encryptionKeyLost,
    isOnDemand: flags.onDemand,
    ownership: flags.readOnly ? "leave" : flags.takeOver ? "take" : "take-if-idle",
    ...remoteWarnings(output),
  };
}

function addressOf(flags: RemoteRestoreFlags, variables: NodeJS.ProcessEnv): RemoteAddress {
  const implied = readProviderAddress(flags.fromRemote);
  const {
    addressing = implied.addressing,
    storeCa,
    region = readRegion(variables) ?? implied.region ?? "us-east-1",
  } = flags;
  const location = parseRemoteAddress(flags.fromRemote);
  if ("problem" in location) throw new CommandError("usage", `the address in --from-remote ${location.problem}`);
  if (!remoteEdit.safeParse({ region }).success)
    throw new CommandError("usage", `${region} is not a region: write one such as eu-central-1`);
  const caCertificate = storeCa === "system" ? undefined : loadCaCertificates(storeCa, {}, textsFor({}));
  return { ...location, region, addressing, caCertificate };
}

export async function readRecoveryKey(file: string | undefined, variables: NodeJS.ProcessEnv, signal: AbortSignal) {
  if (file !== undefined) return readTextFile(file);
  const given = variables["DEPOSITO_RECOVERY_KEY"];
  if (given) return given;
  if (!process.stdin.isTTY)
    throw new DepositoError(
      "config-invalid",
      "the recovery key is missing: pass --recovery-key-file, set DEPOSITO_RECOVERY_KEY, or run this in a terminal",
    );
  const { password } = await textsFor({}).prompts();
  return await password({ message: "Recovery key", mask: true }, { signal, output: process.stderr });
}

/** Describes the backups that are newer than the restored one. `newer` has their ids, newest first. */
function describeNewer(newer: readonly string[], { backup, asOf }: RemoteRestoreFlags): string {
  if (newer.length === 0) return "If you expected a later time, the remote may be hiding newer backups";
  const named = newer.slice(0, 3);
  const rest = newer.length > named.length ? `, and ${newer.length - named.length} more` : "";
  const list = `These newer backups stay on the remote: ${named.join(", ")}${rest}`;
  if ((backup ?? asOf) !== undefined) return list;
  return `${list}. They are partial or damaged. --backup ID restores a partial one, without the files that were not uploaded yet`;
}

export function describeLostFiles(lost: RemoteBackup["lost"]): readonly string[] {
  const unnamed = lost.count - lost.examples.length;
  return [
    `files and versions that were on no remote: ${lost.count}, with ${lost.bytes} bytes. They are lost, unless a restored disk has them:`,
    ...lost.examples.map(({ clientId, name, isCurrent }) => `  ${clientId} ${name}${isCurrent ? "" : " (a version)"}`),
    ...(unnamed > 0 ? [`  and ${unnamed} more; once the cluster runs, deposito status --files lists lost files`] : []),
  ];
}

/**
 * After a restore from a lent directory, says that `deposito lend` must run there: a restore writes only the metadata,
 * so the new cluster reads the files from that disk. Returns no lines for a bucket or an ordinary folder.
 */
export function describeLoan({ fromRemote }: RemoteRestoreFlags, { address, stoppedLoan }: RemoteSource): string[] {
  if (!isFolderAddress(fromRemote) || isFolderAddress(formatRemoteAddress(address))) return [];
  const command = `deposito lend ${shellQuote(fromRemote)} --address ${new URL(address.url).host}`;
  return [
    `the new cluster reads its files from this lent disk, at ${formatRemoteAddress(address)}. ` +
      (stoppedLoan === undefined ? "Keep deposito lend running" : `Before you start the server, run: ${command}`),
  ];
}

export function describeRemoteBackup(
  { id, header, lost, otherRemotes, newer, isPartial, nearerId, promotedName, replacedKey }: RemoteBackup,
  flags: RemoteRestoreFlags,
): readonly string[] {
  return [
    `this is backup ${id}. Changes after ${header.madeAt} are lost. ${describeNewer(newer, flags)}`,
    ...(replacedKey === undefined ? [] : [replacedKey]),
    ...(nearerId === undefined
      ? []
      : [`--backup ${nearerId} is nearer to that time, but lacks the files that were not uploaded yet`]),
    ...(isPartial ? ["it is partial, not a recovery point: files were still waiting for their upload"] : []),
    ...(lost.count === 0 ? ["every file and version in it had reached a remote"] : describeLostFiles(lost)),
    ...otherRemotes.map(({ name, isSealed }) =>
      isSealed
        ? `the remote ${name} cannot be read, and neither can the files that only it has: its keys are sealed under an earlier cluster secret. Start the server with that secret as DEPOSITO_OTHER_SECRET, or run deposito remote remove ${name} --accept-data-loss`
        : `the remote ${name} keeps the address and credentials that it had in the backup. It was not checked, and may have lost files or been removed since: run deposito remote verify ${name}`,
    ),
    ...(promotedName === undefined
      ? []
      : [
          `this store was a mirror. It is the new cluster's backup, under the name ${promotedName}. The new cluster leaves the former backup alone`,
        ]),
    flags.readOnly
      ? "the new cluster reads from its remotes, and does not write or delete there"
      : "at its first start, the new cluster takes over the remotes, and the old one stops writing and deleting there",
    ...(flags.onDemand
      ? ["it does not refill its disks, and so reports the files that stay on a remote as at risk"]
      : []),
  ];
}
