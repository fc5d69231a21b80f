/**
 * The stored form of a bucket's S3 lifecycle configuration. It is kept as JSON in the rules of the bucket's folder, so
 * that clients read back what they put. The keys of these types are stored, so renaming one takes an entry in
 * `catalog/codec/released-names.ts`.
 */

import { DepositoError } from "../../../base/errors.ts";
import {
  decodeLifecycleRule,
  encodeLifecycleRule,
  type StoredLifecycleRule,
} from "../../../catalog/codec/released-names.ts";
import { type FolderRules, maxLifecycleLength } from "../../../catalog/tables/rules.ts";
import type { TransitionRules } from "./combine-rules.ts";

export interface LifecycleConfiguration {
  readonly rules: readonly LifecycleRule[];
  /**
   * The value of the `x-amz-transition-default-minimum-object-size` header. It is only returned to the client: rules
   * apply to objects of every size.
   */
  readonly leastSize?: string | undefined;
  /**
   * The folders that got their remote from a transition, and lose it with the transition. A remote that a folder had
   * before stays.
   */
  readonly remoteFolders?: readonly string[];
}

interface StoredConfiguration extends Omit<LifecycleConfiguration, "rules"> {
  readonly rules: readonly StoredLifecycleRule[];
}

export interface LifecycleRule {
  /** The rule as the client sent it, with an `ID` and, if enabled, exactly one filter. S3 clients read it back. */
  readonly s3Rule: S3Rule;
  /** The folder rules that this rule translates to. Undefined if the rule is disabled. */
  readonly effect: TransitionRules | undefined;
}

interface Elements {
  readonly [name: string]: string | number | boolean | undefined | Elements | readonly (string | number | Elements)[];
}

/** A `Rule` element, with S3's XML element names as keys. */
export interface S3Rule extends Elements {
  readonly ID: string;
  readonly Expiration?: Readonly<Record<string, string | number | undefined>> | undefined;
}

export function expiresMarkers({ Expiration }: S3Rule): boolean {
  return String(Expiration?.ExpiredObjectDeleteMarker).trim() === "true";
}

/** The prefix of the keys that the rule names, in any of its three places. */
export function prefixOfRule(rule: S3Rule): string {
  const filter = rule.Filter as Elements | undefined;
  const prefix = rule.Prefix || filter?.Prefix || (filter?.And as Elements | undefined)?.Prefix;
  return typeof prefix === "string" ? prefix : "";
}

/** Returns the configuration of the bucket with the file name prefix `bucket`, or undefined if it has none. */
export function findConfiguration(
  folderRules: readonly FolderRules[],
  bucket: string,
): LifecycleConfiguration | undefined {
  const bucketRules = folderRules.find(({ folder }) => folder === bucket);
  return bucketRules && parseConfiguration(bucketRules);
}

/** Parses the configuration in the rules of a bucket's folder. Returns undefined if there is none. */
export function parseConfiguration({ lifecycle }: Pick<FolderRules, "lifecycle">): LifecycleConfiguration | undefined {
  if (lifecycle === undefined) return undefined;
  const stored = JSON.parse(lifecycle) as StoredConfiguration;
  return { ...stored, rules: stored.rules.map(decodeLifecycleRule) as readonly LifecycleRule[] };
}

/** The form that is stored, and by which a retry is recognised. */
export function encodeConfiguration(configuration: LifecycleConfiguration): StoredConfiguration {
  return { ...configuration, rules: configuration.rules.map(encodeLifecycleRule) };
}

/** @throws {DepositoError} `limit-reached` if the configuration is too long to store */
export function serializeConfiguration(configuration: LifecycleConfiguration): string {
  const text = JSON.stringify(encodeConfiguration(configuration));
  if (text.length <= maxLifecycleLength) return text;
  throw new DepositoError(
    "limit-reached",
    `the configuration is too long: the limit is ${maxLifecycleLength} characters`,
  );
}
