/** Implements `operator.remotes`: adds, changes, verifies and removes the S3 buckets that hold encrypted replicas. */

import { sleep } from "../base/abortable.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import { doubtAbout } from "../display/backup-status.ts";
import { DepositoProblem } from "../errors.ts";
import type { ClusterJobsJson, JobJson } from "../wire/jobs.ts";
import type { RemoteStatusJson } from "../wire/remote-status.ts";
import type {
  AddedRemote,
  AddRemoteRequest,
  BackupListJson,
  BackupSelection,
  ChangedRemote,
  ListedBackup,
  PruningPage,
  RemoteBackup,
  RemoteEdit,
  RemoteJson,
  RemoteList,
  RemoteRemoval,
  VerificationPage,
} from "../wire/remotes.ts";
import type { ClusterStatusJson } from "../wire.ts";

const path = "/v1/cluster/remotes";
const pathOf = (name: string, suffix = "") => `${path}/${encodeURIComponent(name)}${suffix}`;
const pollMs = 500;
/** A remote that goes on losing data must not keep the caller waiting. */
const maxPoints = 3;
/** The first of them may still be a request to the remote's former address. */
const maxFailedListings = 3;
const maxNamedFiles = 100;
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

interface WaitOptions extends Abortable {
  readonly onProgress?: (soFar: BackupProgress) => void;
  /** Called with the server's reason, each time that the backup has to wait. */
  readonly onBusy?: (reason: string) => void;
}

interface ClusterReports {
  readonly cluster: (options: Abortable) => Promise<ClusterStatusJson>;
  readonly jobs: (options: Abortable) => Promise<ClusterJobsJson>;
}

export interface RemoveRemoteOptions extends Abortable {
  /** Only report what the removal needs, or what it would lose. */
  readonly dryRun?: boolean | undefined;
  /** For a remote that is gone: forget it at once, and give up the files that only it holds. */
  readonly acceptDataLoss?: boolean | undefined;
  /** Delete the remote's objects and recovery points. Otherwise the store keeps them. */
  readonly deleteObjects?: boolean | undefined;
}

/** The cluster's remotes, for operators. */
export class Remotes {
  readonly #connection: Connection;
  readonly #status: ClusterReports["cluster"];
  readonly #jobs: ClusterReports["jobs"];

  /** @internal */
  constructor(connection: Connection, { cluster, jobs }: ClusterReports) {
    this.#status = cluster;
    this.#jobs = jobs;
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
    let total: RemoteVerification = {
      files: 0,
      bytes: 0,
      damagedFiles: 0,
      backups: 0,
      damagedBackups: 0,
      damagedBackupIds: [],
      historyFiles: 0,
      historyBytes: 0,
      damagedPoints: [],
      lostFiles: 0,
      losses: [],
      skippedRemotes: [],
    };
    for (let query = ""; ;) {
      const request = { method: "POST", path: pathOf(name, `/verify${query}`), signal };
      const page = await this.#connection.requestJson<VerificationPage>(request, { damagedFiles: "number" });
      total = withPage(total, page);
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
    for (const query = new URLSearchParams({ dryRun: String(dryRun === true) }); ;) {
      const request = { method: "POST", path: pathOf(name, `/prune?${query.toString()}`), signal };
      const page = await this.#connection.requestJson<PruningPage>(request, { backups: "list" });
      total.backups = [...total.backups, ...page.backups];
      total.objects += page.objects;
      total.bytes += page.bytes;
      if (page.next === null) return { ...total, keptFor: page.keptFor };
      query.set("after", page.next);
    }
  }

  /**
   * Writes a backup of the metadata to the remote, without waiting for its schedule. The call waits while the server
   * answers `node-busy`, as it does until it has listed a remote that may lack objects. That can outlast the retries.
   * @throws {DepositoProblem} `node-busy` once that listing has failed three times in a row since the call
   */
  async backUp(name: string, options: WaitOptions = {}): Promise<RemoteBackup> {
    const { signal } = options;
    const request = { method: "POST", path: pathOf(name, "/backups"), signal };
    for (let earlierFailures = Number.POSITIVE_INFINITY; ; await sleep(pollMs, signal))
      try {
        return await this.#connection.requestJson<RemoteBackup>(request, { at: "string" });
      } catch (error) {
        if (!(error instanceof DepositoProblem && error.slug === "node-busy")) throw error;
        // The remote's state cannot tell: any request sets it, and it outlasts a change of address.
        const listing = listingOf(await this.#jobs({ signal }), name);
        earlierFailures = Math.min(earlierFailures, listing?.failures ?? earlierFailures);
        if (listing !== undefined && listing.failures >= earlierFailures + maxFailedListings)
          throw failedListing(error, listing);
        options.onBusy?.(error.detail);
        followUploads(await this.#status({ signal }), name, options);
      }
  }

  /** Lists the backups, oldest first. Given settings change nothing: `wouldExpire` marks the backups that they would delete. */
  async backups(
    name: string,
    options: Abortable & Pick<RemoteEdit, "historySeconds" | "keepBackups" | "backupEverySeconds" | "standby"> = {},
  ): Promise<readonly ListedBackup[]> {
    const { historySeconds, keepBackups, backupEverySeconds, standby, signal } = options;
    const query = Object.entries({ historySeconds, keepBackups, backupEverySeconds, standby })
      .flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`))
      .join("&");
    const request = { method: "GET", path: pathOf(name, `/backups${query && `?${query}`}`), signal };
    return (await this.#connection.requestJson<BackupListJson>(request, { backups: "list" })).backups;
  }

  /**
   * Lists the recovery points on the remote that the cluster does not know, as after a restore of an earlier time. It
   * fails at once if the remote is away.
   */
  async unknownPoints(name: string, { signal }: Abortable = {}): Promise<NonNullable<BackupListJson["unknownPoints"]>> {
    const request = { method: "GET", path: pathOf(name, "/backups?unknownPoints=true"), signal, mayRetry: () => false };
    return (await this.#connection.requestJson<BackupListJson>(request, { backups: "list" })).unknownPoints ?? [];
  }

  /** Deletes backups for good, and returns them. To delete exactly what a dry run has shown, pass its ids. */
  async forget(
    name: string,
    selection: BackupSelection,
    { dryRun = false, signal }: Abortable & { readonly dryRun?: boolean } = {},
  ): Promise<readonly ListedBackup[]> {
    const request = { method: "POST", path: pathOf(name, `/forget?dryRun=${dryRun}`), json: selection, signal };
    return (await this.#connection.requestJson<BackupListJson>(request, { backups: "list" })).backups;
  }

  /**
   * Backs up, and waits for a recovery point with every change from before the call. If the remote fails meanwhile or
   * the point stalls, the result's `kind` is `partial`. If a loss on the remote puts the point in doubt meanwhile, it
   * backs up again, at most twice. `cluster().backup` then says what a restore brings back. The cluster does the same
   * if nobody waits.
   */
  async completeBackup(name: string, options: WaitOptions = {}): Promise<RemoteBackup> {
    const { signal } = options;
    for (let points = 1; ; points++) {
      const made = await this.#nextPoint(name, options);
      if (made.kind === "partial" || points === maxPoints) return made;
      if (doubtAbout(name, await this.#status({ signal })) === undefined) return made;
    }
  }

  async #nextPoint(name: string, options: WaitOptions): Promise<RemoteBackup> {
    const { signal } = options;
    await this.#untilReady(name, options);
    const made = await this.backUp(name, options);
    if (made.kind !== "partial") return made;
    for (;;) {
      await sleep(pollMs, signal);
      const status = followUploads(await this.#status({ signal }), name, options);
      const point = (await this.backups(name, { signal })).findLast(({ kind }) => kind === "point");
      if (point !== undefined && point.index >= (made.index ?? 0))
        return { ...made, id: point.id, at: point.at, index: point.index, kind: point.kind };
      if (status === undefined || status.pointStalled) return made;
    }
  }

  /**
   * Waits until the cluster has applied a changed remote rule to all files and has counted them (`files.isExact`).
   * Returns early if the remote takes no uploads.
   */
  async #untilReady(name: string, options: WaitOptions): Promise<void> {
    const { signal } = options;
    for (; ; await sleep(pollMs, signal)) {
      const cluster = await this.#status({ signal });
      if (followUploads(cluster, name, options) === undefined || cluster.files.isExact) return;
    }
  }

  /** Starts to move the remote's replicas to the nodes. The cluster then forgets the remote. */
  remove(name: string, options: RemoveRemoteOptions = {}): Promise<RemoteRemoval> {
    const { dryRun, acceptDataLoss, deleteObjects, signal } = options;
    const query = [dryRun && "dryRun=true", acceptDataLoss && "accept-data-loss", deleteObjects && "deleteObjects=true"]
      .filter(Boolean)
      .join("&");
    const request = { method: "DELETE", path: pathOf(name, query && `?${query}`), isChange: !dryRun, signal };
    return this.#connection.requestJson<RemoteRemoval>(request, remote);
  }

  /** Stops a removal: the remote takes replicas again. */
  cancelRemoval(name: string, options: Abortable = {}): Promise<RemoteJson> {
    const request = { method: "DELETE", path: pathOf(name, "/drain"), isChange: true, ...options };
    return this.#connection.requestJson<RemoteJson>(request, remote);
  }
}

/** Reports the progress, and returns the remote's status. Returns undefined if the remote takes no uploads. */
function followUploads(
  { remotes = [] }: ClusterStatusJson,
  name: string,
  { onProgress }: WaitOptions,
): RemoteStatusJson | undefined {
  const status = remotes.find((each) => each.name.toLowerCase() === name.toLowerCase());
  if (status === undefined || status.draining || (status.state !== "up" && status.state !== "unknown"))
    return undefined;
  const { files, bytes, backlog } = status;
  onProgress?.({ files, totalFiles: files + backlog.files, bytes, totalBytes: bytes + backlog.bytes });
  return status;
}

/** The leader's job that lists the remote. */
function listingOf({ nodes }: ClusterJobsJson, remoteName: string): JobJson | undefined {
  return nodes
    .flatMap(({ jobs }) => jobs ?? [])
    .find(({ name, remote }) => name === "inventory" && remote?.toLowerCase() === remoteName.toLowerCase());
}

function failedListing(refusal: DepositoProblem, { remote, lastError }: JobJson): DepositoProblem {
  const { slug, status, title, requestId, endpoint, retryAfterSeconds } = refusal;
  const detail = `${remote} gets no backup while its listing fails: ${lastError?.message}`;
  return new DepositoProblem({ slug, status, title, detail, requestId, endpoint, retryAfterSeconds });
}

function withPage(total: RemoteVerification, page: VerificationPage): RemoteVerification {
  const sum = (field: "files" | "bytes" | "damagedFiles" | "backups" | "historyFiles" | "historyBytes" | "lostFiles") =>
    total[field] + page[field];
  // A node of version 0.10 does not send `damagedBackupIds`.
  const ids = new Set([total.damagedBackupIds, page.damagedBackupIds ?? []].flat());
  const { otherPoint = total.otherPoint } = page;
  const points = [...total.damagedPoints, ...page.damagedPoints];
  return {
    files: sum("files"),
    bytes: sum("bytes"),
    damagedFiles: sum("damagedFiles"),
    backups: sum("backups"),
    damagedBackups: Math.max(ids.size, total.damagedBackups, page.damagedBackups),
    damagedBackupIds: [...ids],
    ...(otherPoint && { otherPoint }),
    historyFiles: sum("historyFiles"),
    historyBytes: sum("historyBytes"),
    damagedPoints: [...new Map(points.map((point) => [point.id, point])).values()].sort((one, other) =>
      one.at.localeCompare(other.at),
    ),
    lostFiles: sum("lostFiles"),
    losses: [...total.losses, ...page.losses].slice(0, maxNamedFiles),
    skippedRemotes: [...new Set([...total.skippedRemotes, ...page.skippedRemotes])],
  };
}
