/** Implements `operator.remotes`: adds, changes, verifies and removes the S3 buckets that hold encrypted replicas. */

import { sleep } from "../base/abortable.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import type {
  AddedRemote,
  AddRemoteRequest,
  ChangedRemote,
  PruningPage,
  RemoteBackup,
  RemoteEdit,
  RemoteJson,
  RemoteList,
  RemoteRemoval,
  VerificationPage,
} from "../remotes-wire.ts";
import type { ClusterStatusJson } from "../wire.ts";

const path = "/v1/cluster/remotes";
const pathOf = (name: string, suffix = "") => `${path}/${encodeURIComponent(name)}${suffix}`;
const pollMs = 500;
const remote = { name: "string", state: "string" } as const;

export type RemoteVerification = Omit<VerificationPage, "next">;
export type RemotePruning = Omit<PruningPage, "next">;

/** How far the uploads to a remote are. Files include noncurrent versions. */
export interface BackupProgress {
  readonly files: number;
  readonly totalFiles: number;
  readonly bytes: number;
  readonly totalBytes: number;
}

export interface RemoveRemoteOptions extends Abortable {
  /** Only report what the removal needs, or what it would lose. */
  readonly dryRun?: boolean | undefined;
  /** For a remote that is gone: forget it at once, and give up the files that only it holds. */
  readonly acceptDataLoss?: boolean | undefined;
}

/** The cluster's remotes, for operators. */
export class Remotes {
  readonly #connection: Connection;
  readonly #status: (options: Abortable) => Promise<ClusterStatusJson>;

  /** @internal */
  constructor(connection: Connection, status: (options: Abortable) => Promise<ClusterStatusJson>) {
    this.#status = status;
    this.#connection = connection;
  }

  /**
   * Adds a remote, once the cluster has written, read and deleted an object there. The result has the recovery key. If
   * the response is lost, repeat the call with the same `key` (a random UUID) to get it again.
   */
  add(
    request: AddRemoteRequest,
    { key, signal }: Abortable & { readonly key?: string | undefined } = {},
  ): Promise<AddedRemote> {
    const headers = key === undefined ? {} : { "idempotency-key": `"${key}"` };
    return this.#connection.requestJson<AddedRemote>(
      { method: "POST", path, json: request, headers, isChange: true, signal },
      { recoveryKey: "string" },
    );
  }

  async list(options: Abortable = {}): Promise<readonly RemoteJson[]> {
    const request = { method: "GET", path, ...options };
    return (await this.#connection.requestJson<RemoteList>(request, { remotes: "list" })).remotes;
  }

  /** Changes a remote. New credentials and a new address are tried first. Omitted fields stay unchanged. */
  set(name: string, edit: RemoteEdit, options: Abortable = {}): Promise<ChangedRemote> {
    const request = { method: "PATCH", path: pathOf(name), json: edit, isChange: true, ...options };
    return this.#connection.requestJson<ChangedRemote>(request, remote);
  }

  /** Reads and checks every backup and replica on the remote. The cluster repairs the damaged ones. */
  async verify(
    name: string,
    { signal, onProgress }: Abortable & { readonly onProgress?: (soFar: RemoteVerification) => void } = {},
  ): Promise<RemoteVerification> {
    const total = { files: 0, bytes: 0, damagedFiles: 0, backups: 0, damagedBackups: 0 };
    for (let query = ""; ; ) {
      const request = { method: "POST", path: pathOf(name, `/verify${query}`), signal };
      const page = await this.#connection.requestJson<VerificationPage>(request, { damagedFiles: "number" });
      total.files += page.files;
      total.bytes += page.bytes;
      total.damagedFiles += page.damagedFiles;
      total.backups += page.backups ?? 0;
      total.damagedBackups += page.damagedBackups ?? 0;
      if (page.next === null) return total;
      onProgress?.({ ...total });
      query = `?after=${encodeURIComponent(page.next)}`;
    }
  }

  /** Deletes the backups and objects on the remote that the cluster does not know. They may be the only copy of files. */
  async prune(
    name: string,
    { dryRun, signal }: Abortable & { readonly dryRun?: boolean } = {},
  ): Promise<RemotePruning> {
    const total: RemotePruning = { backups: [], objects: 0, bytes: 0, keptFor: [] };
    for (const query = new URLSearchParams({ dryRun: String(dryRun === true) }); ; ) {
      const request = { method: "POST", path: pathOf(name, `/prune?${query.toString()}`), signal };
      const page = await this.#connection.requestJson<PruningPage>(request, { backups: "list" });
      total.backups = [...total.backups, ...page.backups];
      total.objects += page.objects;
      total.bytes += page.bytes;
      if (page.next === null) return { ...total, keptFor: page.keptFor };
      query.set("after", page.next);
    }
  }

  /** Writes a backup of the metadata to the remote, without waiting for its schedule. */
  backUp(name: string, options: Abortable = {}): Promise<RemoteBackup> {
    const request = { method: "POST", path: pathOf(name, "/backups"), ...options };
    return this.#connection.requestJson<RemoteBackup>(request, { at: "string" });
  }

  /**
   * Waits until the remote has the files that it lacks now, or fails, and then backs up the metadata. `cluster().backup`
   * then says what a restore brings back. The cluster does the same if nobody waits.
   */
  async completeBackup(
    name: string,
    { onProgress, ...options }: Abortable & { readonly onProgress?: (soFar: BackupProgress) => void } = {},
  ): Promise<RemoteBackup> {
    // A busy cluster always has a backlog, so the goal is fixed once all files have been given their remote.
    let goal: number | undefined;
    for (; ; await sleep(pollMs, options.signal)) {
      const { remotes = [], files: all } = await this.#status(options);
      const status = remotes.find((each) => each.name.toLowerCase() === name.toLowerCase());
      if (status === undefined || status.draining || (status.state !== "up" && status.state !== "unknown")) break;
      const { files, bytes, backlog } = status;
      onProgress?.({ files, totalFiles: files + backlog.files, bytes, totalBytes: bytes + backlog.bytes });
      if (!all.isExact) continue;
      goal ??= files + backlog.files;
      if (files >= goal || backlog.files <= all.unreadable) break;
    }
    return await this.backUp(name, options);
  }

  /** Starts to move the remote's replicas to the nodes. The cluster forgets the remote when it is empty. */
  remove(name: string, { dryRun, acceptDataLoss, signal }: RemoveRemoteOptions = {}): Promise<RemoteRemoval> {
    const query = [...(dryRun ? ["dryRun=true"] : []), ...(acceptDataLoss ? ["accept-data-loss"] : [])].join("&");
    const request = { method: "DELETE", path: pathOf(name, query && `?${query}`), isChange: !dryRun, signal };
    return this.#connection.requestJson<RemoteRemoval>(request, remote);
  }

  /** Stops a removal: the remote takes replicas again. */
  cancelRemoval(name: string, options: Abortable = {}): Promise<RemoteJson> {
    const request = { method: "DELETE", path: pathOf(name, "/drain"), isChange: true, ...options };
    return this.#connection.requestJson<RemoteJson>(request, remote);
  }
}
