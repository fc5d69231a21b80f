/** Implements `operator.remotes`: adds, changes, verifies and removes the S3 buckets that hold encrypted replicas. */

import { sleep } from "../base/abortable.ts";
import { featureLevels } from "../base/feature-levels.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import { doubtAbout } from "../display/backup-status.ts";
import { DepositoProblem } from "../errors.ts";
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
    let total: RemoteVerification = { files: 0, bytes: 0, damagedFiles: 0 };
    for (let query = ""; ; ) {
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

  /**
   * Writes a backup of the metadata to the remote, without waiting for its schedule. The call waits while the server
   * answers `node-busy`, as it does until it has listed a remote that may lack objects. That can outlast the retries.
   * @throws {DepositoProblem} `node-busy` if the remote is down, or the status reports that its listing keeps failing
   */
  async backUp(name: string, options: WaitOptions = {}): Promise<RemoteBackup> {
    const { signal } = options;
    const request = { method: "POST", path: pathOf(name, "/backups"), signal };
    for (let first: RemoteStatusJson | undefined; ; await sleep(pollMs, signal))
      try {
        return await this.#connection.requestJson<RemoteBackup>(request, { at: "string" });
      } catch (error) {
        if (!(error instanceof DepositoProblem && error.slug === "node-busy")) throw error;
        const cluster = await this.#status({ signal });
        const status = statusOf(cluster, name);
        if (status === undefined) throw error;
        first ??= status;
        // After a repair, the status goes on reporting the failure until a whole listing has succeeded.
        const failsAnew = status.lastError?.at !== first.lastError?.at;
        if (followUploads(cluster, name, options) === undefined || (failsAnew && isListingFailing(cluster, status)))
          throw withLastError(error, status);
        options.onBusy?.(error.detail);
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
   * fails at once if the remote is away. Older nodes list none.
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
   * the point stalls, the result's `kind` is `partial`. Below cluster level 9, it waits for the uploads and then backs
   * up. If a loss on the remote puts the point in doubt meanwhile, it backs up again, at most twice. `cluster().backup`
   * then says what a restore brings back. The cluster does the same if nobody waits.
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

  /** Waits until all files have been given their remote and, if no point will wait for them, are uploaded. */
  async #untilReady(name: string, options: WaitOptions): Promise<void> {
    const { signal } = options;
    // A busy cluster always has a backlog, so the goal is fixed.
    for (let goal: number | undefined; ; await sleep(pollMs, signal)) {
      const cluster = await this.#status({ signal });
      const status = followUploads(cluster, name, options);
      if (status === undefined) return;
      if (!cluster.files.isExact) continue;
      if (cluster.level >= featureLevels.recoveryPoints) return;
      goal ??= status.files + status.backlog.files;
      if (status.files >= goal || status.backlog.files <= cluster.files.unreadable) return;
    }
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

/** Reports the progress, and returns the remote's status. Returns undefined if the remote takes no uploads. */
function followUploads(
  cluster: ClusterStatusJson,
  name: string,
  { onProgress }: WaitOptions,
): RemoteStatusJson | undefined {
  const status = statusOf(cluster, name);
  if (status === undefined || status.draining || (status.state !== "up" && status.state !== "unknown"))
    return undefined;
  const { files, bytes, backlog } = status;
  onProgress?.({ files, totalFiles: files + backlog.files, bytes, totalBytes: bytes + backlog.bytes });
  return status;
}

function statusOf({ remotes = [] }: ClusterStatusJson, name: string): RemoteStatusJson | undefined {
  return remotes.find((each) => each.name.toLowerCase() === name.toLowerCase());
}

/** The refusal says only what the backup waits for, and not why that does not come. */
function withLastError(refusal: DepositoProblem, { name, lastError }: RemoteStatusJson): DepositoProblem {
  if (lastError?.message === undefined) return refusal;
  const detail = `${refusal.detail}. The latest error of ${name}: ${lastError.message}`;
  const { slug, status, title, requestId, endpoint, retryAfterSeconds } = refusal;
  return new DepositoProblem({ slug, status, title, detail, requestId, endpoint, retryAfterSeconds });
}

/** The remote's own state cannot tell, because any other request that succeeds sets it to `up`. */
function isListingFailing({ problems = [] }: ClusterStatusJson, { name }: RemoteStatusJson): boolean {
  return problems.some(
    ({ code, values: { jobs } }) =>
      code === "job-failing" && Array.isArray(jobs) && jobs.includes(`inventory (${name})`),
  );
}

function withPage(total: RemoteVerification, page: VerificationPage): RemoteVerification {
  const sum = (field: Exclude<keyof RemoteVerification, "damagedPoints" | "losses" | "skippedRemotes">) =>
    (total[field] ?? 0) + (page[field] ?? 0);
  const points = [...(total.damagedPoints ?? []), ...(page.damagedPoints ?? [])];
  return {
    files: sum("files"),
    bytes: sum("bytes"),
    damagedFiles: sum("damagedFiles"),
    backups: sum("backups"),
    damagedBackups: sum("damagedBackups"),
    historyFiles: sum("historyFiles"),
    historyBytes: sum("historyBytes"),
    damagedPoints: [...new Map(points.map((point) => [point.id, point])).values()].sort((one, other) =>
      one.at.localeCompare(other.at),
    ),
    lostFiles: sum("lostFiles"),
    losses: [...(total.losses ?? []), ...(page.losses ?? [])].slice(0, maxNamedFiles),
    skippedRemotes: [...new Set([...(total.skippedRemotes ?? []), ...(page.skippedRemotes ?? [])])],
  };
}
