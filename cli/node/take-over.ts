/** Runs `deposito take-over`: a restore from this machine's lent directory, and then `deposito server`. */

import { formatRemoteAddress } from "../../client/base/remote-address.ts";
import { counted } from "../../client/display/counted.ts";
import { ageText } from "../../client/display/format.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import * as node from "../../node/server/server.ts";
import { canPrompt, requireConsent } from "../output/confirm.ts";
import type { Output } from "../output/output.ts";
import { loadCaCertificates } from "../profile/certificate-authority.ts";
import { textsFor } from "../texts/texts.ts";
import { describeAccess, noteLines, restoreFields } from "./commands.ts";
import { describeLostFiles, readRecoveryKey, remoteWarnings } from "./remote-restore.ts";
import { warn } from "./warn.ts";

export interface TakeOverOptions {
  readonly recoveryKeyFile?: string;
  readonly lender?: string;
  readonly storeCa?: string;
  readonly backup?: string;
  readonly readOnly?: boolean;
  readonly replace?: boolean;
  readonly force?: boolean;
  readonly start: boolean;
}

interface TakeOverRequest extends TakeOverOptions {
  readonly lent: string;
  readonly directory: string;
  readonly flags: readonly string[];
}

type ChosenBackup = Parameters<NonNullable<node.RemoteSource["confirm"]>>[0];

/** A file's time is set before its change is committed, so it can be a little earlier than a point that lacks it. */
const commitMarginMs = 60_000;

export async function takeOver(request: TakeOverRequest, output: Output): Promise<void> {
  const { lent, directory, flags, recoveryKeyFile, storeCa, lender, replace = false, readOnly = false } = request;
  // Read first, because the restore goes on as the owner of its directory.
  const source = await node.standbySource(lent, directory);
  const caCertificate = loadCaCertificates(storeCa, {}, textsFor({}));
  const address = { ...source.address, ...(lender !== undefined && { url: lender }), caCertificate };
  let shownId: string | undefined;
  const restored = await node.restore({
    directory,
    secrets: undefined,
    replace,
    warn: (line) => warn(output, { warning: "restore" }, line),
    from: async (variables, stop) => ({
      ...source,
      ...remoteWarnings(output),
      address,
      recoveryKey: await readRecoveryKey(recoveryKeyFile, variables, stop),
      backupId: request.backup,
      ownership: readOnly ? "leave" : "take",
      // The lent directory does not become the backup of a rehearsal.
      isOnOwnMachine: !readOnly,
      confirm: async (backup, missingKey) => {
        output.report([...describeLoss(backup, request), ...(await describeNewerFiles(backup, lent, address))]);
        shownId = backup.id;
        if (readOnly)
          output.report(["This is a rehearsal: the old server goes on. Afterwards, delete the new directory."]);
        return { hasWaited: !readOnly && (await confirmTakeOver(backup, missingKey, request, stop, output)) };
      },
    }),
  });
  const { header, advice, keyNotes, remoteBackup } = restored;
  const room = `${directory} has no room for a second copy, so the files stay in ${lent}, and are read from there`;
  const paused = "folder rules and webhooks start paused, and deposito status says how to resume them";
  const later = `a later recovery point came while the question was open, so this server has the state of ${header.madeAt}`;
  const notes = [
    ...(remoteBackup?.id === shownId ? [] : [later]),
    ...(remoteBackup !== undefined && isHandedOver(remoteBackup) ? [paused] : describeAccess(restored)),
    ...advice,
    ...keyNotes,
    ...(remoteBackup?.lacksRoom ? [room] : []),
  ];
  const words = ["server", directory, ...flags];
  output.result({ ...restoreFields(restored), isRehearsal: readOnly, serverArguments: words, notes }, [
    ...noteLines(notes),
    `Keep deposito lend running. ${readOnly ? "Start the rehearsal" : "From now on, start this server"} with: deposito ${words.map(shellQuote).join(" ")}`,
  ]);
  if (!request.start) return;
  await new Promise((resolve) => process.stdout.write("", resolve));
  const started = output.isJson ? words.toSpliced(2, 0, "--json") : words;
  // A new program, so that this server is found and tuned like any other.
  process.execve?.(process.execPath, [process.execPath, ...process.execArgv, process.argv[1] ?? "", ...started]);
}

function isHandedOver({ standby, newer, isPartial }: node.RemoteBackup): boolean {
  return standby === "handing-over" && newer.length === 0 && !isPartial;
}

/** Selects every current file that the backup cannot give: those that came later, and older ones that it left out. */
export function changedSinceFlag({ header, lost }: node.RemoteBackup): string {
  const sinceMs = Math.min(Date.parse(header.madeAt) - commitMarginMs, lost.oldestMs);
  return `--changed-since ${new Date(sinceMs).toISOString().replace(/\.\d+/, "")}`;
}

function describeLoss(backup: node.RemoteBackup, request: TakeOverOptions): readonly string[] {
  const { id, header, lost, isPartial, neededRemotes } = backup;
  const age = ageText(Math.max(0, Date.now() - Date.parse(header.madeAt)) / 1000);
  const chosen = request.backup === undefined ? "The newest recovery point" : `The recovery point ${id}`;
  const rescue = `If the old disk survives, this saves the files that are missing here: deposito export OLD_DIR --to rescued ${changedSinceFlag(backup)}`;
  return [
    `${isPartial ? `The partial backup ${id}` : chosen} is of ${header.madeAt}, ${age} ago.`,
    isHandedOver(backup)
      ? "The old server had handed over by then. It took no later change, unless that hand-over was cancelled."
      : `Whatever the old server has changed since then ${request.readOnly ? "would" : "will"} be lost.`,
    ...(lost.count > 0 ? describeLostFiles(lost) : []),
    ...(isHandedOver(backup) && lost.count === 0 ? [] : [rescue]),
    ...neededRemotes.map((name) => `Some files are only on the remote ${name}, which this machine must reach.`),
  ];
}

async function describeNewerFiles(
  backup: ChosenBackup,
  lent: string,
  address: node.RemoteSource["address"],
): Promise<readonly string[]> {
  const newer = await backup.findNewerFiles();
  if (newer === undefined) return [];
  const { backupId, count, names } = newer;
  const source = `--from-remote ${shellQuote(formatRemoteAddress(address))} --backup ${backupId}`;
  return [
    `The later backup ${backupId} has ${counted(count, "file")} that this one lacks:`,
    ...names.map((name) => `  ${name}`),
    ...(count > names.length ? [`  and ${count - names.length} more`] : []),
    `To save those, now or after the take-over, set the two AWS_ variables that deposito lend ${shellQuote(lent)} --show prints, and run:`,
    `  deposito export ${source} --to newer ${changedSinceFlag(backup)}`,
    `Or take over with --backup ${backupId}. If it is partial, you then lose the files whose upload had not finished.`,
  ];
}

/** Returns whether it has asked. */
async function confirmTakeOver(
  backup: node.RemoteBackup,
  missingKey: string | undefined,
  { force }: TakeOverOptions,
  signal: AbortSignal,
  output: Output,
): Promise<boolean> {
  const { standby, lost, neededRemotes } = backup;
  output.report([
    "Share links to single files, temporary keys and sessions end. Links that an S3 program has signed with a permanent key stay valid.",
    standby === undefined
      ? "This was its backup or a mirror, but no standby: stop the old server yourself."
      : "Once the new server starts, the old one stops, and refuses to start again. To rehearse instead, add --read-only.",
  ]);
  if (missingKey !== undefined)
    warn(
      output,
      { warning: "missingEncryptionKey" },
      `${missingKey}. Without it, the server serves neither S3 nor the files. Set DEPOSITO_ENCRYPTION_KEY`,
    );
  const isLossless = isHandedOver(backup) && lost.count + neededRemotes.length === 0;
  // A script may give the key only to the service that it starts afterwards.
  if (force === true || (isLossless && (missingKey === undefined || !canPrompt({ output })))) return false;
  const start = `This starts a new server${missingKey === undefined ? "" : " without the encryption key"}`;
  await requireConsent({ output, signal, isForced: false }, [
    standby === undefined ? `${start}.` : `${start}, and stops the old one.`,
  ]);
  return true;
}
