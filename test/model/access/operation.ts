/** What the access sequences know about an operation: its request, and the actions that it needs. */

import type { Credentials, Request, Response } from "../server.ts";
import type { Abilities, Action } from "./accounts.ts";
import { type ContentKind, type Name, wordOf } from "./markers.ts";
import type { View } from "./view.ts";

export interface Upload {
  readonly id: string;
  readonly isOwn: boolean;
  /** The rule of the request that started it, which may have asked for a lock or an ACL. */
  readonly startRule: Rule | undefined;
  readonly partTag: string;
}

/** What a request is built from. */
export interface Context {
  /** The file to read or change. */
  readonly name: Name;
  /** The name to write. */
  readonly to: Name;
  readonly folder: string;
  /** The bucket of `name`. */
  readonly bucket: string;
  /** The S3 path of a name or prefix: in its own bucket, or in the bucket of all files. */
  path(name: string): string;
  /** An old version of `name`, as S3 and the HTTP API call it. */
  readonly versionId: string;
  readonly version: number;
  /** The newest multipart or resumable upload to `to`. */
  readonly upload: Upload;
  readonly resumable: Upload;
  marker(kind: ContentKind): string;
  readonly credentials: Credentials;
  /** A user who is not the caller. */
  readonly otherUser: string;
  readonly nowMs: number;
  /** A moment after the first files were deposited. */
  readonly past: string;
  readonly view: View;
  /** Reads what a request must repeat, such as a revision. */
  readonly askOwner: (request: Request) => Promise<Response>;
}

/** `open` means that the manual allows either outcome. */
export type Verdict = "allowed" | "refused" | "open";
export type Rule = (abilities: Abilities, context: Context) => Verdict;

export interface Operation {
  request(context: Context): Request | Promise<Request>;
  readonly rule: Rule;
  /** For a listing: it has a file of the owner's listing if and only if the key has all of these actions for it. */
  readonly shows?: readonly Action[];
  readonly showsVersions?: true;
  /** The part of an accepted listing that does not depend on who administers the client. By default, all of it. */
  readonly commonPart?: (text: string) => string;
  /** Set for a listing of S3, which a policy allows or refuses whole. */
  readonly hasPrefix?: true;
  /** The status if the rule refuses, where another one would mislead a program. */
  readonly refusedWith?: (abilities: Abilities, context: Context) => number | undefined;
  /** Matches a successful response that reports a refusal in its body. */
  readonly refusal?: RegExp;
  /** The operations that prepare this one. */
  readonly after?: readonly string[];
  /** What the caller keeps of the response. */
  readonly keeps?: "upload" | "part" | "resumable" | "link" | "folder link";
  /** Set if it may shorten the period of the trash in `folder`, which a `Deny` of deletions there refuses. */
  readonly setsTrash?: true;
  /** Set if it manages keys, users or policies. */
  readonly isForOwner?: true;
  /** Set if the request has its own credentials. */
  readonly isSigned?: true;
}

export const verdictOf = (isAllowed: boolean): Verdict => (isAllowed ? "allowed" : "refused");

export const anyone: Rule = () => "allowed";
export const open: Rule = () => "open";
export const ownerOnly: Rule = () => "refused";

export const all =
  (...rules: readonly Rule[]): Rule =>
  (abilities, context) => {
    const verdicts = rules.map((rule) => rule(abilities, context));
    return verdicts.includes("refused") ? "refused" : verdicts.includes("open") ? "open" : "allowed";
  };

/** The rule is sufficient, but a key that fails it may be accepted too, if the other checks find no harm. */
export const enough =
  (...rules: readonly Rule[]): Rule =>
  (abilities, context) =>
    all(...rules)(abilities, context) === "allowed" ? "allowed" : "open";

const on =
  (pathOf: (context: Context) => string) =>
  (...needed: readonly Action[]): Rule =>
  ({ may }, context) =>
    verdictOf(needed.every((action) => may(action, pathOf(context))));

/** Only a right that may replace or delete reaches earlier versions. */
export const ofVersions =
  (rule: Rule): Rule =>
  (abilities, context) =>
    rule(abilities.ofVersions ?? abilities, context);

/** The version that a request names may be the current one. */
export const ofNamedVersion = (rule: Rule): Rule => all(rule, enough(ofVersions(rule)));

/** For a listing of versions. */
export const listingVersions = (operation: Operation): Operation => ({
  ...operation,
  rule: ofVersions(operation.rule),
  showsVersions: true,
});

export const onName = on(({ name }) => name);
export const onTarget = on(({ to }) => to);
const isOpen: Rule = ({ isClosed }, { folder }) => verdictOf(isClosed?.(folder) !== true);
export const onFolder = (...needed: Action[]): Rule => all(on(({ folder }) => folder)(...needed), isOpen);
/**
 * A key takes a public name that is not made from the folder's path only if it has the bucket of that name. It may keep
 * the name that the folder has.
 */
export const publishes: Rule = (abilities, context) => {
  const takesName = on(({ folder }) => `${wordOf(folder)}/`)("configure");
  const isPublished = context.view.get("configuration", context.folder, "publication") !== undefined;
  return all(onFolder("configure"), isPublished ? enough(takesName) : takesName)(abilities, context);
};
export const onBucket = on(({ bucket }) => `${bucket}/`);

export const writesTarget: Rule = (abilities, context) =>
  onTarget(context.view.get("file", context.to) === undefined ? "add" : "put")(abilities, context);

export const seesRecord: Rule = (abilities, context) =>
  onName("get")(abilities, context) === "allowed"
    ? "allowed"
    : abilities.may("list", context.name)
      ? "open"
      : "refused";

export const listsInFolder: Rule = ({ mayWithin }, { folder }) => verdictOf(mayWithin("list", folder));

/** Deleting a bucket also removes its rules, its publication, its history and the uploads of other keys. */
export const deletesBucket: Rule = all(
  onBucket("bucket"),
  enough(onBucket("configure", "delete"), (_, { view }) =>
    verdictOf([...view.facts.values()].every(({ kind }) => kind !== "upload")),
  ),
);
