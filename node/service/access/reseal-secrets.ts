/**
 * A background job that re-encrypts (reseals) the stored secrets of all clients, access keys, remotes and webhooks under
 * the current key: the encryption key, or else a new cluster secret, so that the operator can remove the old one.
 */

import { asExpectedError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { readWebhooks } from "../../catalog/events/webhooks.ts";
import { placeOf } from "../../catalog/model/remote-types.ts";
import type { ClientRecord } from "../../catalog/model/types.ts";
import { mirrorAsRemote, readMirror, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { type KeyId, readAccessKey } from "../../catalog/tables/access-keys.ts";
import { accessKeyRange, parseAccessKeyKey } from "../../catalog/tables/keys.ts";
import { readStoreSettings } from "../../catalog/tables/store-settings.ts";
import type { SealedRow } from "../../encryption/sealed-secrets.ts";
import type { SealedRemoteSecrets } from "../../remote/secrets.ts";
import type { ServiceOptions } from "../options.ts";
import { listClients } from "./client-admin.ts";

type Options = Pick<ServiceOptions, "replication" | "sealedSecrets" | "remotes" | "logger" | "jobs">;

/** A secret that was sealed just before the cluster got its encryption key may be committed after the first pass. */
const secondPassMs = 60_000;

/** Does nothing until there is a rotation or an encryption key. Works until all secrets are resealed or `until` aborts. */
export function startResealing(options: Options, until: AbortSignal): void {
  const { remotes, replication, logger, jobs } = options;
  if (until.aborted) return;
  let job: Job | undefined;
  let passes = 0;
  const step = async (signal: AbortSignal): Promise<number | undefined> => {
    await unlessAborted(signal, replication.barrier());
    const hasKey = remotes.encryptionKeys().length > 0;
    const sealed = await unlessAborted(signal, resealAll(options, signal));
    if (remotes.isRotating) logger.info({ sealed }, "every client's secret is sealed under the cluster's own secret");
    if (!hasKey) return undefined;
    passes += 1;
    if (sealed > 0) logger.info({ sealed }, "the stored secrets are now sealed under the encryption key");
    return passes === 1 ? secondPassMs : undefined;
  };
  const wake = () => (job ??= jobs.add({ name: "resealing", step, until })).wake();
  const wakeOnceKeyed = (): void => {
    if (!hasEncryptionKey(options)) return;
    unsubscribe();
    wake();
  };
  const unsubscribe = replication.onClusterChange(wakeOnceKeyed);
  until.addEventListener("abort", unsubscribe, { once: true });
  if (remotes.isRotating) wake();
  wakeOnceKeyed();
}

function hasEncryptionKey({ remotes }: Options): boolean {
  try {
    return remotes.encryptionKeys().length > 0;
  } catch (error) {
    // This node lacks the key, or the key is still being made.
    asExpectedError(error);
    return false;
  }
}

async function resealAll(options: Options, signal: AbortSignal): Promise<number> {
  let count = (await resealRemotes(options)) + (await resealTokens(options)) + (await resealTargets(options));
  if (options.sealedSecrets === undefined) return count;
  count += await resealKeys(options, signal);
  for (let after: ClientRecord["clientId"] | undefined; !signal.aborted;) {
    const { clients, next } = await listClients(options, { after, limit: pageSize });
    const sealed = await Promise.all(clients.map((client) => resealOne(options, client)));
    count += sealed.filter(Boolean).length;
    if (next === undefined) break;
    after = next;
  }
  return count;
}

/** @throws {DepositoError} if a remote was changed meanwhile. */
async function resealRemotes({ replication, remotes, logger }: Options): Promise<number> {
  let count = 0;
  const mirrors = readMirrors(replication.catalog).map(mirrorAsRemote);
  for (const { id, changedBy: seen } of [...readRemotes(replication.catalog), ...mirrors]) {
    // Read again, because a mirror has the keys of its backup, which come first.
    const found = readMirror(replication.catalog, id);
    const remote = found ? mirrorAsRemote(found) : readRemote(replication.catalog, id);
    if (remote === undefined || remote.state === "lost") continue;
    const secrets = await remotes.secrets();
    let sealed: SealedRemoteSecrets | undefined;
    try {
      sealed = secrets.reseal(remote);
    } catch (error) {
      // Keeping the old secret would not help this remote, so it does not hold the rotation up.
      logger.warn({ remote: remote.name, err: asExpectedError(error) }, "neither cluster secret opens this remote");
    }
    if (sealed === undefined) continue;
    const place = placeOf({ ...remote, ...sealed });
    const outcome = await replication.propose(
      found ? { type: "set-mirror", mirrorId: id, seen, place } : { type: "set-remote", remoteId: id, seen, ...sealed },
    );
    if (outcome.type === "refused") throw refusalError(outcome);
    count += 1;
  }
  return count;
}

/** @throws {DepositoError} if a token was changed meanwhile. */
async function resealTokens({ replication, remotes }: Options): Promise<number> {
  let count = 0;
  for (const { name, sealedToken: replacesToken } of readWebhooks(replication.catalog)) {
    const sealedToken = replacesToken && (await remotes.secrets()).resealToken(replacesToken);
    if (sealedToken === undefined) continue;
    const outcome = await replication.propose({ type: "set-webhook", name, sealedToken, replacesToken });
    if (outcome.type === "refused") throw refusalError(outcome);
    count += 1;
  }
  return count;
}

async function resealTargets({ replication, remotes }: Options): Promise<number> {
  const replacesTargets = readStoreSettings(replication.catalog).sealedTargets;
  const sealedTargets = replacesTargets && (await remotes.secrets()).resealToken(replacesTargets);
  if (sealedTargets === undefined) return 0;
  await replication.propose({ type: "set-store", sealedTargets, replacesTargets, isByConfig: true });
  return 1;
}

async function resealKeys(options: Options, signal: AbortSignal): Promise<number> {
  const { catalog } = options.replication;
  let count = 0;
  for (let after: KeyId | undefined; !signal.aborted;) {
    const rows = await catalog.range({ ...accessKeyRange(after), limit: pageSize });
    const keys = rows.flatMap(({ key }) => readAccessKey(catalog, parseAccessKeyKey(key)) ?? []);
    const sealed = await Promise.all(keys.map((key) => resealOne(options, { ...key, clientId: key.keyId })));
    count += sealed.filter(Boolean).length;
    const last = rows.at(-1);
    if (last === undefined) break;
    after = parseAccessKeyKey(last.key);
  }
  return count;
}

async function resealOne({ replication, sealedSecrets }: Options, client: SealedRow): Promise<boolean> {
  const sealedSecret = await sealedSecrets?.reseal(client);
  if (sealedSecret === undefined) return false;
  const { clientId, secretHash } = client;
  await replication.propose({ type: "seal-secret", clientId, secretHash, sealedSecret });
  return true;
}

const pageSize = 100;
