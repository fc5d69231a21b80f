/** Summarizes a folder's periods, each with whatever deletes earlier in that folder, and its replicas. */

import { bucketOf } from "../../catalog/folders/folder.ts";
import { idleUploadsMsOf } from "../../catalog/folders/idle-uploads.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { hasRemoteReplica } from "../../catalog/placement/remote-replica.ts";
import { cappedReplicaCount, defaultCountOf, dueReplicaCount } from "../../catalog/placement/replica-count.ts";
import { replicaByRule } from "../../catalog/remotes/follow-rule.ts";
import { readRemote } from "../../catalog/remotes/read-remotes.ts";
import type { FilteredRule } from "../../catalog/tables/filtered-rules.ts";
import { defaultReplicaCount, type FileRules, restorableMsOf } from "../../catalog/tables/rules.ts";
import { listFolders } from "../read/folder-list.ts";
import type { Grant } from "../request/grant.ts";
import { refusalOf } from "../request/permissions.ts";
import type { FolderOptions } from "./options.ts";

export interface PeriodSummary {
  readonly periodMs: number;
  readonly shorterIn: readonly { readonly folder: string; readonly periodMs: number }[];
}

export interface FilteredSummary extends PeriodSummary {
  readonly filtered: readonly { readonly folder: string; readonly rule: FilteredRule }[];
}

/** What limits the history of a file that is replaced or deleted now, whatever its tags and size. */
export interface HistoryLimits {
  readonly periodMs: number;
  readonly keepsNewest: number | undefined;
}

export function historyLimitsOf(rules: FileRules): HistoryLimits {
  const counts = (rules.s3Versions === "enabled" ? (rules.filtered ?? []) : [])
    .filter((rule) => rule.afterMs === 0 && (rule.tags ?? rule.largerThanBytes ?? rule.smallerThanBytes) === undefined)
    .flatMap(({ keepsNewest }) => keepsNewest ?? []);
  return { periodMs: restorableMsOf(rules), keepsNewest: counts.length === 0 ? undefined : Math.min(...counts) };
}

/** A prefix and what is in force there. */
interface Place {
  readonly folder: string;
  readonly rules: FileRules;
  readonly idleUploadsMs: number;
}
/** The summarized folder, and then the configured prefixes in it. Each follows those that contain it. */
type Places = readonly [Place, ...Place[]];

/** @throws {DepositoError} `forbidden` */
export async function summarizeRules(options: FolderOptions, grant: Grant, folder: string) {
  if (!grant.hasRightIn(folder)) throw refusalOf(grant, "list", folder, "not see the rules of this folder");
  const { catalog } = options.replication;
  const { clientId } = grant;
  const placeOf = (prefix: string): Place => ({
    folder: prefix,
    rules: rulesOf(catalog, { clientId, name: prefix as FileName }),
    idleUploadsMs: idleUploadsMsOf(catalog, clientId, prefix),
  });
  const { entries: inside } = await listFolders(catalog, grant, { folder }, ({ prefix }) => {
    if (prefix === folder || !prefix.startsWith(folder)) return undefined;
    return grant.hasRightIn(prefix) ? placeOf(prefix) : "hidden";
  });
  const visible = inside.filter((place) => place !== "hidden");
  const places: Places = [placeOf(folder), ...visible];
  const limits = historyLimitsOf(places[0].rules);
  return {
    history: {
      ...limits,
      shorterIn: shorterThan(limits.periodMs, places, shortestHistoryMs),
      filtered: filteredIn(places, deletesVersionsEarlier),
    },
    expiry: {
      ...limitOf(places, ({ rules }) => rules.removeAfterMs),
      filtered: filteredIn(places, deletesFilesEarlier),
    },
    uploadAge: limitOf(places, ({ rules }) => rules.endUploadsMs),
    idleUploads: limitOf(places, ({ idleUploadsMs }) => idleUploadsMs),
    replicas: replicasOfNewFile(options, places[0].rules),
    isPartial: visible.length < inside.length || !grant.knowsAllIn(folder),
  };
}

function replicasOfNewFile({ replication, defaultReplicas }: FolderOptions, rules: FileRules) {
  const members = replication.members();
  const remote = replicaByRule(replication.catalog, undefined, rules);
  const name = remote && readRemote(replication.catalog, remote.id)?.name;
  const countFor = (wanted: number): number =>
    dueReplicaCount(
      { ...defaultCountOf(cappedReplicaCount(wanted, members), wanted), ...(remote && { remote }) },
      members,
    );
  return {
    count: countFor(defaultReplicaCount(rules, undefined, defaultReplicas)),
    defaultCount: countFor(defaultReplicas),
    ...(remote && (hasRemoteReplica({ remote }) ? { remote: name } : { backup: name })),
  };
}

/** While versioning is suspended, a file that was written before still becomes an S3 version. */
function shortestHistoryMs({ rules }: Place): number {
  const restorableMs = restorableMsOf(rules);
  return rules.s3Versions === "suspended" ? Math.min(restorableMs, rules.s3VersionsMs ?? 0) : restorableMs;
}

/** For a period in which 0 means never. */
function limitOf(places: Places, read: (place: Place) => number | undefined): PeriodSummary {
  const limitMsOf = (place: Place) => read(place) || Number.POSITIVE_INFINITY;
  return { periodMs: read(places[0]) ?? 0, shorterIn: shorterThan(limitMsOf(places[0]), places, limitMsOf) };
}

/** Leaves out a prefix that has the same period as the one around it. */
function shorterThan(
  limitMs: number,
  places: Places,
  periodMsOf: (place: Place) => number,
): PeriodSummary["shorterIn"] {
  let enclosing: PeriodSummary["shorterIn"] = [];
  return places.flatMap((place) => {
    const entry = { folder: place.folder, periodMs: periodMsOf(place) };
    enclosing = [...enclosing.filter(({ folder }) => place.folder.startsWith(folder)), entry];
    return entry.periodMs < limitMs && entry.periodMs !== enclosing.at(-2)?.periodMs ? entry : [];
  });
}

/** Names each rule once, at the outermost place where it deletes earlier. */
function filteredIn(
  places: Places,
  isEarlier: (rule: FilteredRule, rules: FileRules) => boolean,
): FilteredSummary["filtered"] {
  const found = new Map<string, FilteredSummary["filtered"][number]>();
  for (const { folder, rules } of places)
    for (const rule of rules.filtered ?? []) {
      const key = bucketOf(folder) + rule.id;
      if (!found.has(key) && isEarlier(rule, rules)) found.set(key, { folder, rule });
    }
  return [...found.values()];
}

function deletesFilesEarlier({ deletes, afterMs }: FilteredRule, { removeAfterMs = 0 }: FileRules): boolean {
  return deletes === "files" && (removeAfterMs === 0 || afterMs < removeAfterMs);
}

function deletesVersionsEarlier(
  { deletes, afterMs }: FilteredRule,
  { s3Versions, s3VersionsMs = 0 }: FileRules,
): boolean {
  return deletes === "versions" && s3Versions !== undefined && afterMs < s3VersionsMs;
}
