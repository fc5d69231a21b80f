import { type FolderRules, maxLifecycleLength } from "../../../catalog/tables/rules.ts";
import { S3Error } from "../errors.ts";
import type { XmlFields } from "../xml/writer.ts";

/** What a client has put as the lifecycle of a bucket: it wants to read the same again. */
export interface LifecycleConfiguration {
  readonly rules: readonly LifecycleRule[];
  /** What it said of small objects; they are treated like all others. */
  readonly leastSize?: string | undefined;
}

export interface LifecycleRule {
  readonly told: S3Rule;
  /** Undefined: it is switched off. */
  readonly asks: FolderRules | undefined;
}

/** As S3 writes it. */
export interface S3Rule extends XmlFields {
  readonly ID: string;
  readonly Expiration?: Readonly<Record<string, string | number | undefined>> | undefined;
}

/** That of the bucket whose files' names begin so; undefined: none was put. */
export function findConfiguration(
  folderRules: readonly FolderRules[],
  bucket: string,
): LifecycleConfiguration | undefined {
  const bucketRules = folderRules.find(({ folder }) => folder === bucket);
  return bucketRules && parseConfiguration(bucketRules);
}

/** The same where the rules of the bucket are at hand. */
export function parseConfiguration({ lifecycle }: Pick<FolderRules, "lifecycle">): LifecycleConfiguration | undefined {
  return lifecycle === undefined ? undefined : (JSON.parse(lifecycle) as LifecycleConfiguration);
}

/** @throws {S3Error} `InvalidRequest`: it is too long to be kept */
export function serializeConfiguration(configuration: LifecycleConfiguration): string {
  const text = JSON.stringify(configuration);
  if (text.length <= maxLifecycleLength) return text;
  throw new S3Error(
    "InvalidRequest",
    `the configuration is too long: it has room for ${maxLifecycleLength} characters`,
  );
}
