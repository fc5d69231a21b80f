/**
 * Guards the settings of a bucket that are read and replaced as one document, and that can name its subfolders. If such
 * a document names a folder that is closed to the caller (`Grant.isClosed`), it is refused whole. S3 could not mark a
 * filtered copy as partial, and a program that wrote that copy back would delete the rest.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Subscription } from "../../catalog/events/subscriptions.ts";
import type { FolderRules } from "../../catalog/tables/rules.ts";
import { readBucketPolicy } from "../policy/bucket-policy.ts";
import { literalStart } from "../policy/patterns.ts";
import type { Grant } from "../request/grant.ts";
import { findConfiguration, prefixOfRule } from "./lifecycle/configuration.ts";

/** `what` names the document, and `prefixes` are those in it, with their bucket. @throws {DepositoError} `forbidden` */
export async function refuseClosed(grant: Grant, what: string, prefixes: readonly string[]): Promise<void> {
  for (const prefix of prefixes) {
    await grant.pacer?.next();
    if (grant.isClosed(prefix))
      throw new DepositoError("forbidden", `a policy denies this key a folder in ${what}: ask an administrator`);
  }
}

/** Throws the refusal of a change of `rows`, or `forbidden` if that refusal names a closed folder among them. */
export async function throwWithoutClosed(grant: Grant, rows: readonly FolderRules[], error: unknown): Promise<never> {
  const named = rows.map(({ folder }) => folder).filter((folder) => String(error).includes(folder));
  await refuseClosed(grant, "the rules that conflict with this change", named);
  throw error;
}

/** `rows` are the rules of the bucket's folders. @throws {DepositoError} `forbidden` */
export function guardLifecycle(grant: Grant, bucket: string, rows: readonly FolderRules[]): Promise<void> {
  const rules = findConfiguration(rows, bucket)?.rules ?? [];
  const prefixes = rules.map(({ s3Rule }) => bucket + prefixOfRule(s3Rule));
  return refuseClosed(grant, "the lifecycle configuration", prefixes);
}

/** @throws {DepositoError} `forbidden` */
export function guardSubscriptions(grant: Grant, bucket: string, list: readonly Subscription[]): Promise<void> {
  const prefixes = list.map(({ prefix = "" }) => bucket + prefix);
  return refuseClosed(grant, "the subscriptions", prefixes);
}

/** `bucket` ends with `/`. @throws {DepositoError} `forbidden` */
export async function guardBucketPolicy(grant: Grant, bucket: string, text: string): Promise<void> {
  if (grant.knowsAllIn(bucket)) return;
  const { statements } = readBucketPolicy(JSON.parse(text), bucket.slice(0, -1));
  const prefixes = statements.flatMap(({ effect, resources, conditions }) => {
    const listed = conditions.flatMap(({ key, values }) => (key === "s3:prefix" ? values : []));
    const starts = [...resources, ...listed.map((value) => bucket + value)].map(literalStart);
    // The caller knows which folder is denied to it, so a `Deny` reveals only a name that goes beyond that folder's.
    return effect === "Deny" ? starts.map((start) => start.slice(0, -1)) : starts;
  });
  await refuseClosed(grant, "the bucket's policy", prefixes);
}
