/** A node's access to the remotes in the catalog. It has no timers, and does nothing until a remote is opened. */

import type { Clock } from "../base/clock.ts";
import { DepositoError, type ErrorCode, hasCode } from "../base/errors.ts";
import type { ClusterId } from "../base/ids.ts";
import type { RandomSource } from "../base/random-source.ts";
import type { ClusterSecrets, deriveKeys, EncryptionKeys } from "../base/sealing.ts";
import { type Metrics, meterOf } from "../base/telemetry/metrics.ts";
import type { OpenRemote } from "./open-remote.ts";
import { RemoteSecrets, remoteSecretsPurpose, type SealedRemoteSecrets } from "./secrets.ts";
import { type RefusedUploads, type RemoteError, RemoteTraffic } from "./traffic.ts";
import type {
  DiskSpace,
  RateLimit,
  RemoteAddress,
  RemoteCredentials,
  RemoteStore,
  RemoteStoreSettings,
} from "./types.ts";

export interface RemotesOptions extends ClusterSecrets {
  readonly clusterId: () => ClusterId;
  readonly connect: (settings: RemoteStoreSettings) => Promise<RemoteStore>;
  readonly deriveKeys: typeof deriveKeys;
  readonly encryptionKeys?: EncryptionKeys | undefined;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly metrics: Metrics | undefined;
}

/** The fields of a remote's record that this layer reads. */
export interface RemoteRow extends RemoteAddress, SealedRemoteSecrets {
  readonly id: number;
  readonly name: string;
  readonly takeOverFrom?: ClusterId | undefined;
  readonly settings: { readonly maxBytesPerSecond?: number | undefined };
}

export interface RemoteCallState {
  readonly id: number;
  readonly failure: ErrorCode | undefined;
  readonly lastError: RemoteError | undefined;
  readonly backupCurrentAt: number;
  readonly isPointStalled?: boolean;
  readonly refused?: RefusedUploads;
  readonly diskName?: string;
  readonly space?: DiskSpace;
}

interface Entry {
  readonly name: string;
  readonly traffic: RemoteTraffic;
  /** The fields of the record that `remote` was opened with. */
  readonly fingerprint: string;
  readonly remote: Promise<OpenRemote>;
  /** That failure is not kept, because a rotation can give this node the key while the record stays the same. */
  lacksKey: boolean;
}

export class Remotes {
  readonly #options: RemotesOptions;
  readonly #entries = new Map<number, Entry>();
  #secrets: Promise<RemoteSecrets> | undefined;
  #isClosed = false;

  constructor(options: RemotesOptions) {
    this.#options = options;
    if (options.metrics !== undefined) this.#registerMetrics(options.metrics);
  }

  /** Whether the cluster secret is being rotated. */
  get isRotating(): boolean {
    return this.#options.otherSecret !== undefined;
  }

  /** Those that seal the remotes' secrets; see `EncryptionKeys`. */
  encryptionKeys(): readonly Uint8Array[] {
    return this.#options.encryptionKeys?.(remoteSecretsPurpose) ?? [];
  }

  /** The first call derives the keys, which takes about 100 ms. */
  secrets(): Promise<RemoteSecrets> {
    const { deriveKeys, random, encryptionKeys } = this.#options;
    this.#secrets ??= deriveKeys(this.#options, remoteSecretsPurpose).then(
      (keys) => new RemoteSecrets(keys, random, encryptionKeys),
    );
    return this.#secrets;
  }

  /** Returns a store that is not in the catalog, and so is neither limited nor counted. The caller must close it. */
  connect(address: RemoteAddress, credentials: RemoteCredentials): Promise<RemoteStore> {
    return this.#connect(address, credentials);
  }

  #connect(address: RemoteAddress, credentials: RemoteCredentials, rateLimit?: RateLimit): Promise<RemoteStore> {
    const { connect, clock, random } = this.#options;
    return connect({ ...addressOf(address), credentials, clock, random: random.random, rateLimit });
  }

  /**
   * Cheap while the record is unchanged, and sends no request. Call it for each piece of work with the current record.
   * @throws {DepositoError} `remote-refused` or `encryption-key-missing` if its secrets cannot be unsealed.
   */
  async open(record: RemoteRow): Promise<OpenRemote> {
    if (this.#isClosed) throw new DepositoError("remote-unreachable", "this node is stopping");
    const { id, name, sealedCredentials, sealedKeys, takeOverFrom } = record;
    const sealed = Buffer.concat([sealedCredentials, sealedKeys]).toString("base64");
    const fingerprint = JSON.stringify([name, addressOf(record), sealed, takeOverFrom]);
    const known = this.#entries.get(id);
    // Another name means that a mirror has become the backup, and that store has no part in these failures.
    const traffic = (known?.name === name ? known.traffic : undefined) ?? new RemoteTraffic(this.#options.clock);
    traffic.limitTo(record.settings.maxBytesPerSecond);
    if (known?.fingerprint === fingerprint && !known.lacksKey) return await known.remote;
    // A name is free again once its remote is removed, and must not label two series of a metric.
    for (const [otherId, other] of this.#entries) if (otherId === id || other.name === name) this.forget(otherId);
    const remote = this.#open(record, traffic);
    const entry: Entry = { name, traffic, fingerprint, remote, lacksKey: false };
    this.#entries.set(id, entry);
    return await remote.catch((error: unknown) => {
      entry.lacksKey = hasCode(error, "encryption-key-missing");
      if (entry.lacksKey) traffic.noteError("read", new DepositoError("remote-refused", (error as Error).message));
      throw error;
    });
  }

  /** Drops the connections and counters of a remote that was removed. */
  forget(id: number): void {
    void this.#entries.get(id)?.remote.then(
      ({ store }) => store.close(),
      () => undefined,
    );
    this.#entries.delete(id);
  }

  notePointStalled(id: number, isStalled: boolean): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.traffic.isPointStalled = isStalled;
  }

  noteRefused(id: number, refused: RefusedUploads | undefined): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.traffic.refused = refused;
  }

  /** The state of each remote that has answered this node, or has failed to. */
  states(): readonly RemoteCallState[] {
    return [...this.#entries].flatMap(([id, { traffic }]) => {
      const { hasOutcome, failure, lastError, backupCurrentAt, isPointStalled, refused, diskName, space } = traffic;
      const optional = {
        ...(isPointStalled && { isPointStalled }),
        ...(refused && { refused }),
        ...(diskName !== undefined && { diskName }),
        ...(space && { space }),
      };
      return hasOutcome ? { id, failure, lastError, backupCurrentAt, ...optional } : [];
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const id of this.#entries.keys()) this.forget(id);
  }

  async #open(record: RemoteRow, traffic: RemoteTraffic): Promise<OpenRemote> {
    const { clusterId, clock, random } = this.#options;
    try {
      const { OpenRemote } = await import("./open-remote.ts");
      const secrets = await this.secrets();
      const keys = secrets.openKeys(record.sealedKeys);
      const store = await this.#connect(record, secrets.openCredentials(record.sealedCredentials), traffic);
      const { takeOverFrom } = record;
      return new OpenRemote({ store, traffic, keys, clusterId: clusterId(), takeOverFrom, clock, random });
    } catch (error) {
      traffic.noteError("read", error);
      throw error;
    }
  }

  #registerMetrics(metrics: Metrics): void {
    const meter = meterOf(metrics);
    const entries = () => [...this.#entries.values()];
    meter.labeledCounter("deposito_remote_requests_total", "requests to a remote, without retries", ["remote"], () =>
      entries().map(({ name, traffic }) => [{ remote: name }, traffic.requests]),
    );
    meter.labeledCounter(
      "deposito_remote_transferred_bytes_total",
      "bytes sent to and received from a remote",
      ["remote", "direction"],
      () =>
        entries().flatMap(({ name, traffic }) =>
          Object.entries(traffic.bytes).map(([direction, bytes]) => [{ remote: name, direction }, bytes] as const),
        ),
    );
  }
}

function addressOf({ url, bucket, prefix, region, addressing, caCertificate }: RemoteAddress): RemoteAddress {
  return { url, bucket, prefix, region, addressing, caCertificate };
}
