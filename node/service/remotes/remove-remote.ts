/**
 * Starts and cancels the removal of a remote or a mirror, and reports what the removal needs and destroys. The leader
 * carries the removal out.
 */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { uuidText } from "../../catalog/codec/uuid-bytes.ts";
import { decodeFolder } from "../../catalog/folders/folder.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { isFinished } from "../../catalog/remotes/backups.ts";
import type { FoundMirror } from "../../catalog/remotes/mirrors.ts";
import { readProtected } from "../../catalog/remotes/protection.ts";
import { readRemotes, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { prefixRange, table } from "../../catalog/tables/key-space.ts";
import { textAfterClient } from "../../catalog/tables/keys.ts";
import { type Row, readLevel } from "../../catalog/tables/read-rows.ts";
import { usableBytesOf } from "../../maintenance/disk/capacity.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, consequence, requireConsent } from "../request/consent.ts";
import { findStore, listStores, storeNamed, summaryOf } from "./find-remote.ts";
import { pointsDeleted } from "./history.ts";
import { changeOnce, notApplicable } from "./operator-request.ts";
import { requireUncontested } from "./ownership.ts";
import { protectionFields, requireTokenIfProtected, requireUnprotected } from "./protection.ts";
import type { RemoteSummary, Removal, RemovalRequest, Store, StoreContext } from "./types.ts";

const maxListedRules = 100;

export async function removeRemote(options: ServiceOptions, name: string, request: RemovalRequest): Promise<Removal> {
  const { replication, logger } = options;
  const { isDryRun = false, acceptLoss = false, deletesObjects = false } = request;
  await replication.barrier();
  const store = (isDryRun ? findStore : storeNamed)(replication.catalog, name, request);
  if (store !== undefined) requireRemovable(options, store, request);
  // If no store has this name, this may be the retry of a finished removal. Any other request fails in `findStore`.
  const removal = store === undefined ? emptyRemoval(name) : await describeRemoval(options, store, request);
  if (isDryRun) return removal;
  const fingerprint = request.onlyMirrors
    ? ["set-mirror", name, "remove", deletesObjects]
    : ["remove-remote", name, acceptLoss, ...(deletesObjects ? ["delete"] : [])];
  await changeOnce(replication, request, fingerprint, () => {
    const { record, mirror } = findStore(replication.catalog, name, request);
    const { id: remoteId, state } = record;
    if (acceptLoss || state === "lost")
      return { type: "forget-remote", remoteId, acceptLoss: true, ...protectionFields(options) };
    requireSpace(removal);
    // The route for mirrors needs no consent: it deletes only copies of the backup, and only on request.
    if (!request.onlyMirrors) requireConsent(request.consent, removal.consequences);
    if (mirror !== undefined)
      return { type: "set-mirror", mirrorId: mirror.id, request: deletesObjects ? "empty" : "remove" };
    const isDetaching = !deletesObjects && canDetach(options);
    return { type: "set-remote", remoteId, state: "draining", ...(isDetaching && { isDetaching }) };
  });
  if (acceptLoss) logger.warn({ remote: name, lostFiles: removal.onlyThere.files }, "gave up a remote");
  else logger.info({ remote: name, deletesObjects }, "removing a remote");
  const after = listStores(replication.catalog).find(({ record }) => record.id === store?.record.id);
  return { ...removal, state: after === undefined ? "removed" : stateOf(after) };
}

function stateOf({ record, mirror }: Store): RemoteRecord["state"] {
  return mirror?.state === "emptying" ? "draining" : record.state;
}

function canDetach({ replication }: ServiceOptions): boolean {
  return hasFeature(readLevel(replication.catalog), "harmlessRemovals");
}

function mayDetach(options: ServiceOptions): boolean {
  return canDetach(options) || readProtected(options.replication.catalog) !== undefined;
}

function requireRemovable(options: ServiceOptions, { record, backup }: Store, request: RemovalRequest): void {
  if (backup !== undefined) {
    if (request.acceptLoss)
      throw notApplicable(record.name, "removing a mirror loses no file, so leave out --accept-data-loss");
    if (!request.deletesObjects) return;
    requireUnprotected(backup);
    requireUncontested(backup);
    return requireUncontested(record);
  }
  // The protection goes with its remote.
  if (record.protection !== undefined) requireTokenIfProtected(options, request, "removing it");
  if (request.acceptLoss || record.state === "lost") return;
  const { catalog } = options.replication;
  const protectedRemote = readProtected(catalog);
  // Below level 11, a removal always deletes the remote's objects. That is harmless if no remote has a recovery point,
  // because the replicas return to the nodes first.
  const hasPoints = readRemotes(catalog).some(({ backups }) => backups.length > 0);
  if (request.deletesObjects) requireUnprotected(protectedRemote);
  else if (protectedRemote === undefined && hasPoints && !canDetach(options))
    throw new DepositoError(
      "node-mismatch",
      `below cluster level 11, a removal would delete what recovery points need on ${record.name}: upgrade every node, and then run deposito node raise-level`,
    );
}

function requireSpace({ name, lacksSpace, onlyThere, freeBytes, backup }: Removal): void {
  if (!lacksSpace) return;
  const move = backup ? ". Moving the backup needs no space: use deposito remote add --mirror and remote promote" : "";
  throw new DepositoError(
    "not-enough-space",
    `only ${name} holds ${onlyThere.bytes} bytes of files, and the nodes have ${freeBytes} bytes free: add a node or delete files${move}`,
  );
}

/**
 * The consequences of removing a remote. A removal that is refused anyway has none, so that nobody is asked in vain.
 */
function consequencesOf(
  record: RemoteRecord,
  removal: Omit<Removal, "consequences">,
  others: readonly RemoteRecord[],
): readonly Consequence[] {
  const { name, neededBytes, freeBytes, dependentRemotes = [], detaches } = removal;
  if (removal.lacksSpace || removal.mirrors !== undefined) return [];
  const mayFill = record.state === "active" && neededBytes > freeBytes;
  const filling = mayFill ? [consequence("nodes-may-fill", name, 1, { neededBytes, freeBytes })] : [];
  // Cold storage keeps a deleted file only for the points that the cluster knows. Removing the backup makes the cluster
  // forget its points, so those files are released.
  const released = others
    .filter((other) => record.isBackup && mayNeed(record, other))
    .map((other) => consequence("cold-files-released", name, 1, { remote: other.name }));
  if (detaches) return [...filling, ...released];
  return [
    ...filling,
    ...pointsDeleted(name, record.backups.filter(isFinished)),
    ...dependentRemotes.map((other) => consequence("points-lose-files", other, 1, { remote: name })),
  ];
}

/** Whether a point on `store` may need files on `other`. A remote's id is the index of the entry that added it. */
function mayNeed(store: RemoteRecord, other: RemoteRecord): boolean {
  return store.backups.some(({ index }) => index > other.id);
}

export async function cancelChange(
  { replication }: ServiceOptions,
  name: string,
  context: StoreContext,
): Promise<RemoteSummary> {
  const fingerprint = context.onlyMirrors ? ["set-mirror", name, "cancel"] : ["keep-remote", name];
  await changeOnce(replication, context, fingerprint, () => {
    const { record, mirror } = findStore(replication.catalog, name, context);
    return mirror === undefined
      ? { type: "set-remote", remoteId: record.id, state: "active" }
      : { type: "set-mirror", mirrorId: mirror.id, request: "cancel" };
  });
  return summaryOf(replication.catalog, findStore(replication.catalog, name, context));
}

function emptyRemoval(name: string): Removal {
  const none = { files: 0, bytes: 0 };
  return {
    name,
    state: "removed",
    stored: none,
    onlyThere: none,
    neededBytes: 0,
    freeBytes: 0,
    ruleCount: 0,
    rules: [],
    consequences: [],
  };
}

/** Describes a mirror's removal. Its counts of files and rules are 0, because neither can name a mirror. */
function describeMirrorRemoval(store: Store & FoundMirror, { deletesObjects }: RemovalRequest): Removal {
  const { name, backups, unknownBackups } = store.mirror;
  return {
    ...emptyRemoval(name),
    state: stateOf(store),
    mirrorOf: store.backup.name,
    backups: backups.length,
    leavesObjects: !deletesObjects || unknownBackups !== undefined,
    ...(deletesObjects ? { consequences: pointsDeleted(name, backups) } : { detaches: true }),
  };
}

async function describeRemoval(options: ServiceOptions, store: Store, request: RemovalRequest): Promise<Removal> {
  if (store.mirror !== undefined) return describeMirrorRemoval(store, request);
  const { replication, gossip, self, limits } = options;
  const { record } = store;
  const totals = readRemoteTotals(replication.catalog, record.id);
  // Ignore whether an earlier request chose to leave the objects (`isDetaching`). This request chooses again.
  const { stored, leavesObjects, history } = summaryOf(replication.catalog, {
    record: { ...record, isDetaching: undefined },
  });
  const nodes = storingMembers(replication.members());
  let freeBytes = 0;
  let assignedBytes = 0;
  let isFreeKnown = true;
  for (const { id } of nodes) {
    const free = id === self ? options.freeBytes() : gossip.of(id)?.status.freeBytes;
    isFreeKnown &&= free !== undefined;
    freeBytes += Math.max(0, usableBytesOf(free ?? 0, limits));
    assignedBytes += replication.totals().nodes.get(id)?.missingBytes ?? 0;
  }
  const detaches = !request.deletesObjects && mayDetach(options);
  const others = readRemotes(replication.catalog).filter(({ id }) => id !== record.id);
  const removal: Omit<Removal, "consequences"> = {
    name: record.name,
    state: record.state,
    ...(record.isBackup && { backup: record.isBackup }),
    stored,
    onlyThere: { files: totals.onlyFiles, bytes: totals.onlyBytes },
    // A single node cannot take a second replica, and the backup has replaced none. Leaving replicas are assigned to nodes already.
    neededBytes: nodes.length === 1 || record.isBackup ? totals.onlyBytes : totals.presentBytes + assignedBytes,
    freeBytes,
    // `neededBytes` is only an upper bound, so a removal may finish with less.
    ...(record.state === "active" && isFreeKnown && totals.onlyBytes > freeBytes && { lacksSpace: true }),
    leavesObjects: leavesObjects || detaches,
    ...(detaches && { detaches }),
    history,
    ...(record.mirrors && { mirrors: record.mirrors.map(({ name }) => name) }),
    backups: record.backups.filter(isFinished).length,
    dependentRemotes: others.filter((other) => mayNeed(other, record)).map(({ name }) => name),
    ruleCount: totals.rules,
    rules: await findRules(options, record, Math.min(totals.rules, maxListedRules)),
  };
  return { ...removal, consequences: request.acceptLoss ? [] : consequencesOf(record, removal, others) };
}

async function findRules(
  { replication, clients }: ServiceOptions,
  { id }: RemoteRecord,
  count: number,
): Promise<Removal["rules"]> {
  if (count === 0) return [];
  const found: Removal["rules"][number][] = [];
  const read = ({ key, value }: Row) => {
    const folder = textAfterClient(key);
    const isNamed = decodeFolder(folder, value).rules?.remote === id;
    return isNamed ? { clientId: uuidText(Buffer.from(key), 1) as ClientId, folder } : undefined;
  };
  const scan = { range: prefixRange(Buffer.of(table.folder)), read };
  for await (const page of throttledScan({ replication, throttle: clients.urgentThrottle }, scan))
    if (found.push(...page) >= count) break;
  return found.slice(0, count);
}
