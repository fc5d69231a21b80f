/**
 * Adapts the rows of a backup on a remote to the cluster that is restored from it: secrets are sealed under the new
 * cluster's secret, and the remote gets the address and credentials that the operator gave. Secrets that are sealed
 * under the encryption key stay under it, whether or not that key is at hand.
 *
 * Every founding node must arrive at the same rows, so nonces are derived from what they seal.
 */

import { createHmac } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { ReviseRow } from "../../backup/revise.ts";
import { asExpectedError } from "../../base/errors.ts";
import { type ClusterId, logIndex } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import { seal, unseal } from "../../base/sealing.ts";
import { encodeWebhooks, readWebhooks } from "../../catalog/events/webhooks.ts";
import { firstLevel, hasFeature } from "../../catalog/model/level.ts";
import type { MirrorRecord, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { mirrorAsRemote } from "../../catalog/remotes/mirrors.ts";
import { readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { encodeRemotes } from "../../catalog/remotes/write-remotes.ts";
import { decodeAccessKey, encodeAccessKey } from "../../catalog/tables/access-keys.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { parseAccessKeyKey } from "../../catalog/tables/keys.ts";
import { clientOfRow, readLevel } from "../../catalog/tables/read-rows.ts";
import { isRemotesKey } from "../../catalog/tables/remote-keys.ts";
import { encodeClient } from "../../catalog/tables/row-codec.ts";
import { encodeStoreSettings, readStoreSettings } from "../../catalog/tables/store-settings.ts";
import { encodeKeyring, type Keyring, keyCheckOf } from "../format/keyring.ts";
import { RemoteSecrets } from "../secrets.ts";
import type { RemoteAddress, RemoteCredentials } from "../types.ts";
import type { BackupCover } from "./backup-object.ts";

/** What `deriveKeys` gives for a cluster's secret. */
export type SealingKeys = Readonly<Record<"clients" | "remotes", readonly Uint8Array[]>>;

export interface RowChanges {
  /** Those of the new cluster. */
  readonly sealingKeys: SealingKeys;
  /** Moves the remotes' secrets from the encryption key to the cluster's secret, so that plain files can be read. */
  readonly isEncryptionKeyLost?: boolean | undefined;
  /** The new cluster does not refill its disks from its remotes. */
  readonly isOnDemand?: boolean | undefined;
  /** The new cluster runs on the machine that holds this remote. */
  readonly isOnOwnMachine?: boolean | undefined;
  readonly address: RemoteAddress;
  readonly credentials: RemoteCredentials;
  /** The keys in the remote's `owner` object, which may have been rotated since the backup. */
  readonly keys: Keyring;
  /** Undefined for a cluster that only reads from its remotes. */
  readonly takeOver: { readonly owner: ClusterId | undefined } | undefined;
  /** Set if the store is a mirror of the old cluster's backup. */
  readonly mirrorId?: number | undefined;
  /** The backup that is being restored, which its own rows list as unfinished. */
  readonly backup: { readonly id: string; readonly sizeBytes: number };
}

export function restoredRows(cover: BackupCover, changes: RowChanges): ReviseRow {
  const oldKeys = cover.sealingKeys.clients.map(decodeKey);
  const [newKey = Buffer.alloc(0)] = changes.sealingKeys.clients;
  /** A secret that the old cluster's secret does not open stays as it is. */
  const reseal = (id: string, sealed: Uint8Array | undefined): Uint8Array | undefined => {
    const secret = sealed && oldKeys.map((key) => unseal(key, sealed, id)).find((text) => text !== undefined);
    return secret === undefined ? sealed : seal(newKey, secret, nonceFor(newKey, `${id} ${secret}`), id);
  };
  let level = firstLevel;
  return (row) => {
    const { key, value } = row;
    // This row comes before that of the remotes.
    if (key[0] === table.level) level = readLevel({ get: () => value });
    if (key[0] === table.client) {
      const client = clientOfRow(row);
      return encodeClient({ ...client, sealedSecret: reseal(client.clientId, client.sealedSecret) });
    }
    if (key[0] === table.accessKey) {
      const accessKey = decodeAccessKey(parseAccessKeyKey(key), value);
      return encodeAccessKey({ ...accessKey, sealedSecret: reseal(accessKey.keyId, accessKey.sealedSecret) });
    }
    if (key[0] === table.webhooks)
      return encodeWebhooks(
        readWebhooks({ get: () => value }).map((each) => ({
          ...each,
          sealedToken: restoredToken(each.sealedToken, cover, changes),
        })),
      );
    if (key[0] === table.storeSettings) {
      const settings = readStoreSettings({ get: () => value });
      const sealedTargets = restoredToken(settings.sealedTargets, cover, changes);
      return sealedTargets && encodeStoreSettings({ ...settings, sealedTargets });
    }
    if (!isRemotesKey(key)) return undefined;
    return encodeRemotes(
      readRemotes({ get: () => value }).map((remote) => restoredRemote(remote, cover, changes, level)),
    );
  };
}

/** A token that the old cluster's secret does not open stays as it is. */
function restoredToken(
  sealed: Uint8Array | undefined,
  cover: BackupCover,
  changes: RowChanges,
): Uint8Array | undefined {
  if (sealed === undefined) return undefined;
  const [newKey = Buffer.alloc(0)] = changes.sealingKeys.remotes;
  const old = new RemoteSecrets(cover.sealingKeys.remotes.map(decodeKey), nonceFor(newKey, ""));
  return old.resealToken(sealed, (token) => new RemoteSecrets([newKey], nonceFor(newKey, `token ${token}`))) ?? sealed;
}

function restoredRemote(remote: RemoteRecord, cover: BackupCover, changes: RowChanges, level: number): RemoteRecord {
  const { takeOver } = changes;
  const isSource = remote.id === cover.remoteId;
  const isOnOwnMachine = isSource && changes.isOnOwnMachine === true && hasFeature(level, "standby");
  const secrets = resealedSecrets(remote, cover, changes);
  const { url: networkUrl } = fromOtherMachine(remote.mirrors?.find(({ id }) => id === changes.mirrorId) ?? remote);
  return {
    ...fromOtherMachine(remote),
    ...(isSource && { addressing: undefined, caCertificate: undefined, ...changes.address }),
    ...secrets,
    // The other remotes are presumed to have this one's owner: they were taken over together.
    takeOverFrom: takeOver && (takeOver.owner ?? cover.clusterId),
    isReadOnly: takeOver === undefined || undefined,
    isOnDemand: changes.isOnDemand || undefined,
    ...(remote.standby !== undefined && { standby: takeOver && !isOnOwnMachine ? "following" : undefined }),
    ...(isOnOwnMachine && { isOnOwnMachine, ...(hasFeature(level, "networkUrls") && { networkUrl }) }),
    ...(remote.mirrors && restoredMirrors({ ...remote, ...secrets }, isSource ? changes : undefined)),
    // Any later backups are unknown to the new cluster. They stay, and so do the objects that they may need.
    heldUpTo: logIndex(cover.index),
    backups: remote.backups.map((backup) => ({
      ...backup,
      ...(isSource &&
        backup.id === changes.backup.id && {
          sizeBytes: changes.backup.sizeBytes,
          ...(cover.summary && { summary: cover.summary, finishedAtIndex: logIndex(cover.index + 1) }),
        }),
      isAwaited: undefined,
      // So that the new cluster makes a backup of its own at once.
      fingerprint: undefined,
    })),
  };
}

/** The new cluster may run on any machine, where the old one's address for its own lent disk leads elsewhere. */
function fromOtherMachine<Store extends RemoteRecord | MirrorRecord>(store: Store): Store {
  if (!store.isOnOwnMachine) return store;
  return { ...store, url: store.networkUrl ?? store.url, isOnOwnMachine: undefined, networkUrl: undefined };
}

/** A mirror that is restored from becomes the backup. The former backup is left alone, since its cluster may live. */
function restoredMirrors(
  { mirrors = [], settings, sealedCredentials }: RemoteRecord,
  source: RowChanges | undefined,
): Partial<RemoteRecord> {
  const { url, bucket, prefix } = source?.address ?? {};
  const own = mirrors.find(({ id }) => id === source?.mirrorId);
  // A promoted mirror has lost its id. The address alone would not tell it, because every machine has a 127.0.0.1.
  const isPromoted = (each: MirrorRecord) =>
    source?.mirrorId === undefined &&
    isDeepStrictEqual([each.url, each.bucket, each.prefix], [url, bucket, prefix]) &&
    Buffer.compare(each.sealedCredentials, sealedCredentials) === 0;
  const others = mirrors
    .filter((each) => each !== own && !isPromoted(each))
    // The old cluster may have promoted one since, and only the mirror's own `owner` shows that it has not.
    .map((each): MirrorRecord => ({ ...each, state: "active", promotion: undefined, unclaimedAt: undefined }))
    // It may have got later points too. Only a row from level 11 has a mark, and can say so.
    .map(
      (each): MirrorRecord => ({
        ...each,
        isForeign: undefined,
        provenInTerm: undefined,
        isOutranked: each.mark && true,
      }),
    )
    .map(fromOtherMachine);
  const limited = { ...settings, maxBytesPerSecond: own?.settings.maxBytesPerSecond ?? 0 };
  const ordinary = {
    ...limited,
    backupEveryMs: settings.backupEveryMs && Math.max(settings.backupEveryMs, backupEveryMs.ordinary),
  };
  return {
    mirrors: others.length > 0 ? others : undefined,
    ...(own && { name: own.name, settings: limited }),
    ...(own && source?.isOnOwnMachine !== true && { standby: undefined, settings: ordinary }),
  };
}

/** Secrets that the old cluster could not open either stay as they are, so that the secret they need still opens them. */
function resealedSecrets(remote: RemoteRecord, cover: BackupCover, changes: RowChanges): Partial<RemoteRecord> {
  const oldKeys = cover.sealingKeys.remotes.map(decodeKey);
  const keptKeys = encryptedRemoteKeys(cover);
  const old = openSecrets(remote, [...oldKeys, ...keptKeys]);
  if (old === undefined) return {};
  const staysEncrypted = changes.isEncryptionKeyLost !== true && openSecrets(remote, oldKeys) === undefined;
  const [newKey = Buffer.alloc(0)] = staysEncrypted ? keptKeys : changes.sealingKeys.remotes;
  const sealer = (text: string) => new RemoteSecrets([newKey], nonceFor(newKey, text));
  const isSource = remote.id === cover.remoteId;
  const { credentials } = isSource ? changes : old;
  const { keys } = isSource && changes.keys.length > old.keys.length ? changes : old;
  return {
    sealedCredentials: sealer(JSON.stringify(credentials)).sealCredentials(credentials),
    sealedKeys: sealer(encodeKeyring(keys)).sealKeys(keys),
    keyCheck: keyCheckOf(keys),
    mirrors: remote.mirrors?.map((mirror) => {
      const opened = openSecrets(mirrorAsRemote({ backup: remote, mirror }), [...oldKeys, ...keptKeys])?.credentials;
      return opened ? { ...mirror, sealedCredentials: sealer(JSON.stringify(opened)).sealCredentials(opened) } : mirror;
    }),
  };
}

export function encryptedRemoteKeys(cover: BackupCover): readonly Uint8Array[] {
  return cover.encryptedRemoteKeys?.map(decodeKey) ?? [];
}

/** The keys of a backup's own remote, as its rows have them. */
export function savedKeys(catalog: CatalogView, cover: BackupCover): Keyring | undefined {
  const remote = readRemote(catalog, cover.remoteId as RemoteId);
  return (
    remote && openSecrets(remote, [...cover.sealingKeys.remotes.map(decodeKey), ...encryptedRemoteKeys(cover)])?.keys
  );
}

/** Undefined if they are sealed under none of `sealingKeys`. */
export function openSecrets(
  remote: RemoteRecord,
  sealingKeys: readonly Uint8Array[],
): Pick<RowChanges, "credentials" | "keys"> | undefined {
  const secrets = new RemoteSecrets(sealingKeys, nonceFor(Buffer.alloc(0), ""));
  try {
    return {
      credentials: secrets.openCredentials(remote.sealedCredentials),
      keys: secrets.openKeys(remote.sealedKeys),
    };
  } catch (error) {
    return void asExpectedError(error);
  }
}

function decodeKey(text: string): Buffer {
  return Buffer.from(text, "base64");
}

/** A nonce repeats only with the same `text`, and then so does the whole ciphertext. */
function nonceFor(key: Uint8Array, text: string): Pick<RandomSource, "secret"> {
  return { secret: (sizeBytes) => createHmac("sha256", key).update(`nonce ${text}`).digest().subarray(0, sizeBytes) };
}
