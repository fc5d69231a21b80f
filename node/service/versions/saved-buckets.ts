/**
 * Creates a deleted bucket again before its first file is restored, from a recovery point or from the trash. The
 * settings that protect or limit files return (`returning`). Those that grant access, delete files or send data
 * elsewhere do not (`omitted`), and the response names them. One command creates the bucket with all its settings, so
 * an interrupted revert never leaves a bucket without its protections.
 */

import { readDeletedBucket } from "../../catalog/folders/deleted-buckets.ts";
import { bucketOf, type Folder } from "../../catalog/folders/folder.ts";
import { isConfigured, readFolderRow } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import {
  type FolderRules,
  ownS3VersionsMs,
  type Rules,
  trashPeriodMs,
  withVersionsKept,
} from "../../catalog/tables/rules.ts";
import { losesDenial } from "../access/lasting-denials.ts";
import type { ServiceOptions } from "../options.ts";
import { checkPolicyLimit } from "../policy/policy-change.ts";
import type { Grant } from "../request/grant.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { proposeSetting } from "../request/propose-once.ts";
import type { PointReader } from "./point-reader.ts";

type Test = (folder: Folder, index: number, all: readonly Folder[]) => unknown;

const returning = {
  denials: ({ policy }) => statementsOf(policy, "Deny").length > 0,
  versioning: ({ rules, settings }) => rules?.s3Versions ?? settings?.isSuspended,
  lock: ({ rules }) => rules?.hasLocks,
  retention: ({ rules }) => rules?.retention,
  encryption: ({ rules }) => rules?.encryption,
  "public-access-block": ({ settings }) => settings?.blocks,
  ownership: ({ settings }) => settings?.ownership,
  "minio-keys": ({ settings }) => settings?.hasMinioKeys,
  tags: ({ settings }) => settings?.tags,
  trash: ({ rules = {} }) => trashPeriodMs(rules) ?? ownS3VersionsMs(rules),
  replicas: ({ rules = {} }, _, all) => countsOf(rules, all).replicas ?? countsOf(rules, all).later,
  quota: ({ settings }) => settings?.quotaBytes,
} satisfies Record<string, Test>;

const omitted = {
  publication: ({ publication }) => publication,
  grants: ({ policy }) => statementsOf(policy, "Allow").length > 0,
  cors: ({ settings }) => settings?.cors,
  expiry: ({ rules = {}, settings }) =>
    rules.lifecycle ?? rules.removeAfterMs ?? rules.endUploadsMs ?? settings?.idleUploadsMs,
  remote: ({ rules }) => rules?.remote,
  notifications: ({ settings }) => settings?.subscriptions,
} satisfies Record<string, Test>;

export type SavedSetting = keyof typeof returning | keyof typeof omitted;

/** A deleted bucket that a revert creates again, and what becomes of the settings that it had. */
export interface ReturnedBucket {
  /** With its `/`. */
  readonly name: string;
  readonly restored: readonly SavedSetting[];
  readonly omitted: readonly SavedSetting[];
}

interface Scope {
  readonly grant: Grant;
  readonly folder: string;
  readonly into: string | undefined;
  readonly isDryRun: boolean;
}

type SavedFolders = Pick<PointReader, "foldersIn">;

/**
 * Creates the bucket of `name` again if it was deleted. Call it before a version in the history is restored as `name`.
 * The result lists the bucket only if it was deleted and had settings.
 * @throws {DepositoError} as creating a bucket does
 */
export async function returnBucketOf(
  options: ServiceOptions,
  { grant, isDryRun }: Pick<Scope, "grant" | "isDryRun">,
  name: FileName,
): Promise<readonly ReturnedBucket[]> {
  const folders = readDeletedBucket(options.replication.catalog, grant.clientId, bucketOf(name));
  if (folders.length === 0) return [];
  const scope = { grant, isDryRun, folder: name, into: undefined };
  const saved = new SavedBuckets(options, scope, { foldersIn: () => Promise.resolve(folders) });
  await saved.prepare(name, name);
  return saved.returned;
}

/** Serves one request. */
export class SavedBuckets {
  readonly returned: ReturnedBucket[] = [];
  /** The buckets whose denials in the point do not cover the names under `into`. */
  readonly unguarded: string[] = [];
  readonly #options: ServiceOptions;
  readonly #scope: Scope;
  readonly #reader: SavedFolders;
  /** The policy of each bucket that gets files, as the revert leaves it. */
  readonly #policies = new Map<string, string | undefined>();
  readonly #sources = new Set<string>();

  constructor(options: ServiceOptions, scope: Scope, reader: SavedFolders) {
    this.#options = options;
    this.#scope = scope;
    this.#reader = reader;
  }

  /** Call it before the point's file `from` is restored as `to`. @throws {DepositoError} as creating a bucket does */
  async prepare(from: FileName, to: FileName): Promise<void> {
    const [source, target] = [bucketOf(from), bucketOf(to)];
    if (!this.#policies.has(target)) this.#policies.set(target, await this.#provide(target));
    const { folder, into } = this.#scope;
    if (into === undefined || source === "" || this.#sources.has(source)) return;
    this.#sources.add(source);
    const saved = (await this.#reader.foldersIn(source)).find(({ prefix }) => prefix === source);
    const prefix = folder.length > source.length ? folder : source;
    const rename = { from: prefix, to: into + prefix.slice(folder.length) };
    if (losesDenial(saved?.policy, this.#policies.get(target), rename)) this.unguarded.push(source);
  }

  /** Creates the bucket unless it exists, and returns its policy. */
  async #provide(bucket: string): Promise<string | undefined> {
    const { replication, clock } = this.#options;
    const { grant, isDryRun } = this.#scope;
    const { clientId } = grant;
    const present = () => readFolderRow(replication.catalog, clientId, bucket)?.policy;
    if (bucket === "" || (await this.#exists(bucket))) return present();
    const folders = await this.#reader.foldersIn(bucket);
    const [kept, left] = [settingsIn(folders, returning), settingsIn(folders, omitted)];
    const hasSettings = kept.length + left.length > 0;
    if (!hasSettings && folders.every(({ createdAt }) => createdAt === undefined)) return undefined;
    const protections = protectionsOf(bucket, folders);
    await checkNewBucket(this.#options, grant, bucket);
    if (protections.policy !== undefined)
      checkPolicyLimit(replication.catalog, clientId, bucket, { bucketPolicy: protections.policy });
    if (hasSettings) this.returned.push({ name: bucket, restored: kept, omitted: left });
    if (isDryRun) return protections.policy;
    const command = { type: "create-bucket", clientId, folder: bucket, at: clock.wallMs(), ...protections } as const;
    await proposeSetting(replication, command, {}, grant);
    return present();
  }

  async #exists(bucket: string): Promise<boolean> {
    const { replication } = this.#options;
    const { clientId } = this.#scope.grant;
    // Another node may just have deleted the bucket.
    await replication.barrier();
    const files = await replication.catalog.range({ ...fileRange(clientId, bucket, undefined), limit: 1 });
    return files.length > 0 || isConfigured(replication.catalog, clientId, bucket);
  }
}

function settingsIn(folders: readonly Folder[], tests: Partial<Record<SavedSetting, Test>>): readonly SavedSetting[] {
  const isSet = (value: unknown) => value !== undefined && value !== false;
  return Object.entries(tests).flatMap(([name, test]) => (folders.map(test).some(isSet) ? (name as SavedSetting) : []));
}

/** The settings that `returning` names, as the fields of `create-bucket`. */
function protectionsOf(bucket: string, folders: readonly Folder[]) {
  const { policy, settings: { isSuspended, blocks, ownership, hasMinioKeys, tags, quotaBytes } = {} } =
    folders.find(({ prefix }) => prefix === bucket) ?? {};
  const rules = folders.flatMap(({ prefix, rules: saved = {} }) => {
    const { s3Versions, hasLocks, retention, encryption, trashMs } = saved;
    const { replicas, later } = countsOf(saved, folders);
    const periods = { trashMs, s3VersionsMs: ownS3VersionsMs(saved), later };
    const kept = unlessEmpty<Rules>({ s3Versions, hasLocks, retention, encryption, replicas, ...periods });
    return kept === undefined ? [] : withVersionsKept<FolderRules>({ folder: prefix, ...kept });
  });
  const Statement = statementsOf(policy, "Deny");
  return {
    rules,
    settings: unlessEmpty({ isSuspended, blocks, ownership, hasMinioKeys, tags, quotaBytes }),
    policy: policy && Statement.length > 0 ? JSON.stringify({ ...JSON.parse(policy), Statement }) : undefined,
  };
}

/**
 * The replica counts that return with a folder. None does if any folder of the bucket had a remote rule, because that
 * rule does not return. In cold storage a count of 1 means the remote's replica, and would now leave one copy on a
 * node.
 */
function countsOf(rules: Rules, folders: readonly Folder[]): Pick<Rules, "replicas" | "later"> {
  const usesRemote = folders.some((folder) => (folder.rules?.remote ?? "none") !== "none");
  return usesRemote ? {} : { replicas: rules.replicas, later: ownLater(rules) };
}

/** The folder's own rule for the count of older files. One from a lifecycle configuration does not return. */
function ownLater({ later, own }: Rules): Rules["later"] {
  return own?.later === undefined ? later : (own.later ?? undefined);
}

function statementsOf(policy: string | undefined, effect: "Allow" | "Deny"): readonly unknown[] {
  if (policy === undefined) return [];
  const document: { readonly Statement: { readonly Effect: string } } = JSON.parse(policy);
  return [document.Statement].flat().filter(({ Effect }) => Effect === effect);
}

function unlessEmpty<T extends object>(fields: T): T | undefined {
  return Object.values(fields).some((value) => value !== undefined) ? fields : undefined;
}
