/** Expands rights on folders, the simple way to give access, to statements. */

import { enclosingPrefix, type Permission, prefixesOf, type Right, type Rights } from "../../catalog/model/rights.ts";
import { metricsAction, readsVersions, type S3Action } from "./actions.ts";
import type { Exception, RightName, Statement } from "./decide.ts";

/** What keys could do in earlier releases beyond the rights of their preset, and programs rely on. Users have none. */
export const presetExceptions: Readonly<Record<Permission, readonly Exception[]>> = {
  read: [],
  // restic cannot finish a backup without deleting its lock, as in the append-only mode of its rest-server.
  add: ["lock-uploads", "remove-restic-locks"],
  // The public access block and the ownership setting, while nothing in the bucket is published.
  write: ["change-unused-blocks"],
};

/** What a policy with `s3:*` allows beyond the eight rights: to list and abort the multipart uploads of other keys. */
export const policyExceptions: readonly Exception[] = ["others-uploads"];

export const allExceptions: ReadonlySet<RightName> = new Set([
  ...Object.values(presetExceptions).flat(),
  ...policyExceptions,
]);

/**
 * Whether the right's `list` and `get` also cover earlier versions. Whoever may replace or delete files must be able to
 * undo that. A mere reader must not get the files that were deleted before the right was given.
 */
export function reachesVersions({ actions }: Pick<Right, "actions">): boolean {
  return actions.includes("put") || actions.includes("delete");
}

export function statementOfRights(rights: Rights, source: string, exceptions: readonly RightName[] = []): Statement {
  // An exception holds in all of a key's folders.
  const actionOf = (right: RightName) =>
    right === "any" || allExceptions.has(right) ? undefined : (right as Parameters<typeof prefixesOf>[1]);
  let onVersions: Rights | undefined;
  const rightsFor = (action: S3Action | undefined): Rights => {
    if (!readsVersions(action)) return rights;
    onVersions ??= rights.every(reachesVersions) ? rights : rights.filter(reachesVersions);
    return onVersions;
  };
  return {
    effect: "Allow",
    source,
    // That action shows every bucket, so it takes a right on all files.
    concerns: (action, right) =>
      action === "s3:ListAllMyBuckets"
        ? prefixesOf(rights).includes("")
        : action !== metricsAction && (!allExceptions.has(right) || exceptions.includes(right)),
    applies({ action: asked, right, name, isPrefix }) {
      const [given, action] = [rightsFor(asked), actionOf(right)];
      if (enclosingPrefix(given, action, name) !== undefined) return "all";
      return isPrefix && prefixesOf(given, action).some((prefix) => prefix.startsWith(name)) ? "some" : "none";
    },
    prefixes: (action, right) => prefixesOf(rightsFor(action), actionOf(right)),
  };
}

/** For those who administer: the statement, which must cover all files, then also allows reading the metrics. */
export function withMetrics(statement: Statement): Statement {
  return { ...statement, concerns: (action, right) => action === metricsAction || statement.concerns(action, right) };
}
