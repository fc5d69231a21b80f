/**
 * S3's lifecycle configuration of a bucket and the rules of its folders are the same rules, but S3 combines them in another way:
 *
 *   S3         all rules for a file hold, and the first that is due acts
 *   deposito   of each kind, the rule of the longest folder decides
 *
 * So each folder for which S3 has a rule of a kind gets the shortest time of all such rules that hold for it. Some rules of folders S3
 * cannot say, such as a longer time inside a shorter one: it neither tells nor changes them.
 */
import { isDeepStrictEqual } from "node:util";
import {
  changedRules,
  type FolderRules,
  forEverMs,
  keepsOnlyVersions,
  type LaterCount,
  type Rules,
  type RulesChange,
} from "../../../catalog/rules.ts";
import { S3Error } from "../errors.ts";
import { configurationOf, type LifecycleConfiguration, type ToldRule, textOfConfiguration } from "./configuration.ts";

export const dayMs = 86_400_000;

const times = ["removeAfterMs", "keepFormerMs", "endUploadsMs"] as const;
const kinds = [...times, "later"] as const;
type Kinds = Pick<Rules, (typeof kinds)[number]>;

/** All rules of a client, once the bucket whose files' names begin with `bucket` has this configuration; undefined: none. */
export function withConfiguration(
  all: readonly FolderRules[],
  bucket: string,
  configuration: LifecycleConfiguration | undefined,
): readonly FolderRules[] {
  const former = asked(configurationOf(all, bucket));
  const next = asked(configuration);
  let rules = all;
  for (const { folder, keepFormerMs, ...said } of sayable(all, bucket)) {
    // For how long former versions are kept stays where S3 did not say it.
    const isOwn = keepFormerMs !== undefined && former.get(folder)?.keepFormerMs === keepFormerMs;
    const kept = isOwn ? usualKeep(all, bucket, folder) : undefined;
    rules = changedRules(rules, folder, { ...removing(said), keepFormerMs: kept });
  }
  for (const [folder, its] of next) rules = changedRules(rules, folder, its);
  rules = withoutOthers(rules, bucket, next);
  // Without one, what others have said of former versions would look like S3's.
  const isNeeded = configuration !== undefined || sayable(rules, bucket).length > 0;
  const lifecycle = isNeeded ? textOfConfiguration(configuration ?? { rules: [] }) : null;
  return changedRules(rules, bucket, { lifecycle });
}

/** All rules of a client, once the bucket is gone. What was in it can be had back for as long as others than S3 have said. */
export function withoutBucket(all: readonly FolderRules[], bucket: string): readonly FolderRules[] {
  return withConfiguration(all, bucket, undefined).flatMap((each) => {
    const { folder, keepFormerMs } = each;
    if (!folder.startsWith(bucket)) return each;
    return keepFormerMs === undefined || keepsOnlyVersions(each) ? [] : { folder, keepFormerMs };
  });
}

/** Without exceptions to rules that are gone: S3 would tell them now, and nobody has put them. */
function withoutOthers(
  rules: readonly FolderRules[],
  bucket: string,
  next: ReadonlyMap<string, Kinds>,
): readonly FolderRules[] {
  for (const { folder, keepFormerMs: _, ...said } of sayable(rules, bucket)) {
    const others = only(said, (kind) => next.get(folder)?.[kind] === undefined);
    if (Object.keys(others).length > 0)
      return withoutOthers(changedRules(rules, folder, removing(others)), bucket, next);
  }
  return rules;
}

function removing(rules: Kinds): RulesChange {
  return Object.fromEntries(Object.keys(rules).map((kind) => [kind, null]));
}

/** The rules of a bucket as S3 tells them: as they were put, but for those that were changed in another way since. */
export function toldRules(all: readonly FolderRules[], bucket: string): readonly ToldRule[] {
  const configuration = configurationOf(all, bucket);
  const standing = new Map(sayable(all, bucket).map((each) => [each.folder, each]));
  const isAsSaid = (said: ReadonlyMap<string, Kinds>, folder: string) =>
    kinds.every((kind) => {
      const wanted = said.get(folder)?.[kind];
      const isOthers = kind === "keepFormerMs" && configuration !== undefined && wanted === undefined;
      return isOthers || isDeepStrictEqual(standing.get(folder)?.[kind], wanted);
    });
  const changed = new Set<string>();
  let put = configuration?.rules ?? [];
  // A rule that is not told any more may have shortened the times of those inside it.
  for (let count = -1; count < changed.size; ) {
    count = changed.size;
    const said = shortest(put.flatMap(({ asks }) => asks ?? []));
    for (const folder of [...said.keys(), ...standing.keys()]) if (!isAsSaid(said, folder)) changed.add(folder);
    put = put.filter(({ asks }) => asks === undefined || !changed.has(asks.folder));
  }
  const others = [...standing.values()].filter(({ folder }) => changed.has(folder));
  return [...put.map(({ told }) => told), ...others.map((rules) => ruleFor(rules, bucket))];
}

/** What a configuration asks for, by folder. @throws {S3Error} `NotImplemented`: some objects would change their class twice */
function asked(configuration: LifecycleConfiguration | undefined): ReadonlyMap<string, Kinds> {
  const rules = configuration?.rules.flatMap(({ asks }) => asks ?? []) ?? [];
  const combined = shortest(rules);
  const torn = rules.find(({ later, folder }) => later !== undefined && combined.get(folder)?.later === undefined);
  if (torn === undefined) return combined;
  throw new S3Error("NotImplemented", `objects can have one Transition, and there are several for ${torn.folder}`);
}

/**
 * What S3 would do with the files of each folder, but for kinds of which the folder has no rule of its own: those around it decide them.
 * `later` is left out where no single change of the count comes to the same.
 */
function shortest(rules: readonly FolderRules[]): ReadonlyMap<string, Kinds> {
  const folders = new Set(rules.map(({ folder }) => folder));
  return new Map(
    [...folders].map((folder) => {
      const holding = rules.filter((each) => folder.startsWith(each.folder));
      const hasOwn = (kind: keyof Kinds) => rules.some((each) => each.folder === folder && each[kind] !== undefined);
      const shortestOf = times
        .filter(hasOwn)
        .map((kind) => [kind, Math.min(...holding.flatMap((each) => each[kind] ?? []))] as const);
      const later = hasOwn("later") ? soonest(holding.flatMap((each) => each.later ?? [])) : undefined;
      return [folder, { ...Object.fromEntries(shortestOf), ...(later && { later }) }] as const;
    }),
  );
}

/** The one that leaves nothing to do for the others: S3 takes the cheaper class. */
function soonest(all: readonly LaterCount[]): LaterCount | undefined {
  return all.find((one) => all.every((other) => one.afterMs <= other.afterMs && one.replicas <= other.replicas));
}

/** The rules of a bucket's folders, as far as S3 can say them. */
function sayable(all: readonly FolderRules[], bucket: string): readonly (Kinds & Pick<FolderRules, "folder">)[] {
  const said = asked(configurationOf(all, bucket));
  const inside = all
    .filter(({ folder }) => folder.startsWith(bucket))
    .map(({ folder, ...its }) => ({ folder, ...only(its, (kind) => isSayable(its[kind], said.get(folder)?.[kind])) }));
  const meant = shortest(inside);
  return inside
    .map(({ folder, ...its }) => {
      return { folder, ...only(its, (kind) => isDeepStrictEqual(meant.get(folder)?.[kind], its[kind])) };
    })
    .filter((each) => Object.keys(each).length > 1);
}

function only(rules: Kinds, isMeant: (kind: keyof Kinds) => boolean): Kinds {
  const chosen = kinds.filter((kind) => rules[kind] !== undefined && isMeant(kind));
  return Object.fromEntries(chosen.map((kind) => [kind, rules[kind]]));
}

/** S3 counts whole days, from 1 on where something ends. The longest time means "for ever", unless S3 has `said` it. */
function isSayable(value: Kinds[keyof Kinds], said: Kinds[keyof Kinds]): boolean {
  if (typeof value === "object") return value.afterMs % dayMs === 0;
  return value !== undefined && value > 0 && value % dayMs === 0 && (value < forEverMs || value === said);
}

/** For how long former versions are kept where S3 does not say it any more: for ever, where it has switched them on. */
function usualKeep(all: readonly FolderRules[], bucket: string, folder: string): number | null {
  const hasVersions = all.some((each) => each.folder === bucket && each.s3Versions !== undefined);
  return hasVersions && folder === bucket ? forEverMs : null;
}

function ruleFor(
  { folder, removeAfterMs, later, keepFormerMs, endUploadsMs }: Kinds & Pick<FolderRules, "folder">,
  bucket: string,
): ToldRule {
  const days = (ms: number | undefined, name: string) => (ms === undefined ? undefined : { [name]: ms / dayMs });
  return {
    ID: folder.slice(-longestId),
    Filter: { Prefix: folder.slice(bucket.length) },
    Status: "Enabled",
    Expiration: days(removeAfterMs, "Days"),
    Transition: later && { Days: later.afterMs / dayMs, StorageClass: `REPLICAS_${later.replicas}` },
    NoncurrentVersionExpiration: days(keepFormerMs, "NoncurrentDays"),
    AbortIncompleteMultipartUpload: days(endUploadsMs, "DaysAfterInitiation"),
  };
}
export const longestId = 255;
