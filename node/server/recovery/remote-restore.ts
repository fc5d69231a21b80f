/**
 * The part of `deposito restore --from-remote` that precedes any change to the disk: it reads the credentials and the
 * recovery key, has the backup found and verified, and describes what the operator will get.
 */

import { readRegion, readRemoteCredentials } from "../../../cli/commands/cluster/remote-credentials.ts";
import { CommandError } from "../../../cli/errors/command-error.ts";
import { loadCaCertificates } from "../../../cli/profile/certificate-authority.ts";
import { textsFor } from "../../../cli/texts/texts.ts";
import { formatRemoteAddress, parseRemoteAddress } from "../../../client/base/remote-address.ts";
import { remoteEdit } from "../../../client/remotes-wire.ts";
import { systemClock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { systemRandom } from "../../base/random-source.ts";
import { deriveKeys } from "../../base/sealing.ts";
import { readTextFile } from "../../config/settings-file.ts";
import { planRestore, type RestorePlan } from "../../maintenance/remote-backup/plan-restore.ts";
import type { SealingKeys } from "../../maintenance/remote-backup/restored-rows.ts";
import { parseRecoveryKey } from "../../remote/format/recovery-key.ts";
import { remoteSecretsPurpose } from "../../remote/secrets.ts";
import type { RemoteAddress } from "../../remote/types.ts";
import { SealedSecrets } from "../../service/access/sealed-secrets.ts";
import { systemNetwork } from "../../startup/network.ts";
import type { RestoreCommandOptions } from "./restore.ts";

export interface RemoteRestoreFlags {
  readonly fromRemote: string;
  readonly recoveryKeyFile?: string | undefined;
  readonly region?: string | undefined;
  readonly addressing?: RemoteAddress["addressing"];
  readonly storeCa?: string | undefined;
  readonly backup?: string | undefined;
  readonly readOnly?: boolean | undefined;
  readonly takeOver?: boolean | undefined;
}

export interface RemoteRestoreOptions {
  readonly flags: RemoteRestoreFlags;
  readonly variables: NodeJS.ProcessEnv;
  /** The secret that the new cluster will run with. */
  readonly secret: string;
  readonly warn: (line: string) => void;
  readonly stop: AbortSignal;
}

/**
 * Calls `restore` with the chosen backup. Returns its result, and lines for the operator.
 * @throws {DepositoError} with advice, before `restore` is called; {CommandError} `usage`
 */
export async function restoreFromRemote<Result>(
  { flags, variables, secret, warn, stop: signal }: RemoteRestoreOptions,
  restore: (from: RestoreCommandOptions["from"]) => Promise<Result>,
): Promise<{ readonly result: Result; readonly notes: readonly string[] }> {
  const address = addressOf(flags, variables);
  const credentials = readRemoteCredentials(variables);
  const recoveryKey = parseRecoveryKey(await readRecoveryKey(flags.recoveryKeyFile, variables, signal));
  const clock = systemClock;
  const store = await systemNetwork.remoteStore({ ...address, credentials, clock, random: systemRandom.random });
  try {
    const plan = await planRestore({
      store,
      address,
      credentials,
      recoveryKey,
      sealingKeys: await sealingKeysOf(secret),
      backupId: flags.backup,
      ownership: flags.readOnly ? "leave" : flags.takeOver ? "take" : "take-if-idle",
      nowMs: clock.wallMs(),
      onDamaged: (id, error) => warn(`passing over backup ${id}: ${error.message}`),
      signal,
    });
    const result = await restore({ ...plan, name: `backup ${plan.id} on ${formatRemoteAddress(address)}` });
    return { result, notes: describePlan(plan, flags) };
  } finally {
    await store.close();
  }
}

function addressOf(flags: RemoteRestoreFlags, variables: NodeJS.ProcessEnv): RemoteAddress {
  const { addressing, storeCa, region = readRegion(variables) ?? "us-east-1" } = flags;
  const location = parseRemoteAddress(flags.fromRemote);
  if ("problem" in location) throw new CommandError("usage", `the address in --from-remote ${location.problem}`);
  if (!remoteEdit.safeParse({ region }).success)
    throw new CommandError("usage", `${region} is not a region: write one such as eu-central-1`);
  const caCertificate = storeCa === "system" ? undefined : loadCaCertificates(storeCa, {}, textsFor({}));
  return { ...location, region, addressing, caCertificate };
}

async function sealingKeysOf(secret: string): Promise<SealingKeys> {
  const clients = await new SealedSecrets({ secret, random: systemRandom }).sealingKeys();
  return { clients, remotes: await deriveKeys({ secret }, remoteSecretsPurpose) };
}

async function readRecoveryKey(file: string | undefined, variables: NodeJS.ProcessEnv, signal: AbortSignal) {
  if (file !== undefined) return readTextFile(file);
  const given = variables["DEPOSITO_RECOVERY_KEY"];
  if (given) return given;
  if (!process.stdin.isTTY)
    throw new DepositoError(
      "config-invalid",
      "the recovery key is missing: pass --recovery-key-file, set DEPOSITO_RECOVERY_KEY, or run this in a terminal",
    );
  const { password } = await textsFor({}).prompts();
  return await password({ message: "Recovery key", mask: true }, { signal });
}

function describePlan(
  { id, header, lost, otherRemotes, newer }: RestorePlan,
  flags: RemoteRestoreFlags,
): readonly string[] {
  const unnamed = lost.count - lost.examples.length;
  const lostLines = [
    `files and versions that were on no remote: ${lost.count}, with ${lost.bytes} bytes. They are lost, unless a restored disk has them:`,
    ...lost.examples.map(({ clientId, name, isCurrent }) => `  ${clientId} ${name}${isCurrent ? "" : " (a version)"}`),
    ...(unnamed > 0 ? [`  and ${unnamed} more; once the cluster runs, deposito status --files lists lost files`] : []),
  ];
  return [
    `this is backup ${id}. Changes after ${header.madeAt} are lost. ${newer.length === 0 ? "If you expected a later time, the remote may be hiding newer backups" : `These newer backups stay on the remote: ${newer.join(", ")}`}`,
    ...(lost.count === 0 ? ["every file and version in it was on a remote when it was made"] : lostLines),
    ...otherRemotes.map(
      (name) =>
        `the remote ${name} keeps the address and credentials that it had in the backup. It was not checked, and may have lost files or been removed since: run deposito remote verify ${name}`,
    ),
    flags.readOnly
      ? "the new cluster reads from its remotes, and does not write or delete there"
      : "at its first start, the new cluster takes over the remotes, and the old one stops writing and deleting there",
  ];
}
