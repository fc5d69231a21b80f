/** The targets that operators have added: one sealed list in the store's settings. Also who may send the heartbeat. */

import { DepositoError } from "../../base/errors.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { ancestorsKey } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readStoreSettings } from "../../catalog/tables/store-settings.ts";
import { setStoreSettings } from "../cluster/store-settings.ts";
import type { ServiceOptions } from "../options.ts";
import type { Target } from "./target.ts";
import type { NotifierOptions } from "./types.ts";

/** Undefined if they are sealed under another secret. @throws {DepositoError} `encryption-key-missing` */
export async function readStoredTargets({
  replication,
  remotes,
}: ServiceOptions): Promise<readonly Target[] | undefined> {
  const { sealedTargets } = readStoreSettings(replication.catalog);
  if (sealedTargets === undefined) return [];
  const text = (await remotes.secrets()).tryToken(sealedTargets);
  return text === undefined ? undefined : (JSON.parse(text) as Target[]);
}

/**
 * A list that is sealed under another secret counts as empty.
 * @throws {DepositoError} `node-busy` if the list was changed meanwhile
 */
export async function changeStoredTargets(
  options: ServiceOptions,
  change: (before: readonly Target[]) => readonly Target[],
): Promise<void> {
  const { replication, remotes } = options;
  await replication.barrier();
  const replacesTargets = readStoreSettings(replication.catalog).sealedTargets ?? Buffer.alloc(0);
  const text = JSON.stringify(change((await readStoredTargets(options)) ?? []));
  const sealedTargets = text === "[]" ? null : (await remotes.secrets()).sealToken(text);
  await setStoreSettings(options, { sealedTargets, replacesTargets });
  if (JSON.stringify(await readStoredTargets(options)) !== text)
    throw new DepositoError("node-busy", "the targets were changed at the same time: try again");
}

/** Why this store sends no heartbeat, if so: its heartbeat could hide the death of its original. */
export function heartbeatPause(catalog: CatalogView): "rehearsal" | "foreign" | "copy" | undefined {
  const remotes = readRemotes(catalog).filter(({ state }) => state === "active");
  if (remotes.some(({ isReadOnly }) => isReadOnly)) return "rehearsal";
  if (remotes.some(({ isForeign }) => isForeign)) return "foreign";
  const { heartbeatOwner } = readStoreSettings(catalog);
  const isOwner =
    heartbeatOwner === undefined
      ? catalog.get(ancestorsKey) === undefined
      : heartbeatOwner === readMeta(catalog).clusterId;
  return isOwner ? undefined : "copy";
}

/** Whether a copy of this store must record that the heartbeat is not its own. */
export function mayHaveHeartbeat({ replication: { catalog }, notifications }: NotifierOptions): boolean {
  return readStoreSettings(catalog).sealedTargets !== undefined || Boolean(notifications?.targets.length);
}
