/** Answers whether a user or a key may do something, with the grant that its request would get. */

import { DepositoError } from "../../base/errors.ts";
import type { Coverage } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { isConfigured } from "../../catalog/folders/read-folders.ts";
import { type FileName, parseFileName, prefixOfFolder } from "../../catalog/model/names.ts";
import { type Action, actions } from "../../catalog/model/rights.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type AccessKey, readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { Access } from "../policy/access.ts";
import { actionsOfRight, factsOf, isListing, type S3Action, s3Actions } from "../policy/actions.ts";
import type { Decision } from "../policy/decide.ts";
import { readHolding } from "../policy/read-principal.ts";
import { Grant, readSecretRow } from "../request/grant.ts";
import { shownSource } from "../request/missing-right.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { listsWhole } from "../request/scan-scope.ts";

export interface AccessQuestion {
  /** A user's name, or the id of an access key or a service account. */
  readonly name: string;
  /** A right or an S3 action, in any case. */
  readonly action: string;
  readonly path: string;
}

/** Why a key is refused whatever its statements say. */
type Obstacle = "disabled" | "expired" | "published-password" | "group-disabled";

export interface AccessAnswer extends Decision {
  readonly action: Action | S3Action;
  /** The file or the folder that the answer is about. */
  readonly path: string;
  readonly obstacle?: Obstacle;
}

/** @throws {DepositoError} `forbidden`, `key-not-found`, `invalid-body`, `invalid-name` */
export async function checkAccess(
  options: ServiceOptions,
  asker: Grant,
  question: AccessQuestion,
): Promise<AccessAnswer> {
  const { catalog } = options.replication;
  const nowMs = options.clock.wallMs();
  const key = requireSubject(catalog, asker, question.name);
  const action = parseAction(question.action);
  const typed = pathFor(action, question.path);
  const stored = await storedPathOf(options, asker, typed);
  let path = stored ?? typed;
  const refused = (obstacle: Obstacle) => ({ action, path, allows: "none", statement: undefined, obstacle }) as const;
  const row = readSecretRow(catalog, question.name, nowMs, options.openid);
  if (row === undefined) return refused(key.endsAt !== undefined && key.endsAt <= nowMs ? "expired" : "disabled");
  const { holder, sets } = readHolding(catalog, key);
  if (sets === undefined)
    return refused(key.hasPublishedPassword || holder?.hasPublishedPassword ? "published-password" : "group-disabled");
  const { access } = Grant.ofVerified(row);
  access.describe({ isHypothetical: true });
  if (stored === undefined && isNamedByStatement(access, action, `${typed}/`)) path = `${typed}/`;
  const { allows, statement } = decideOn(access, action, path);
  return {
    action,
    path,
    allows,
    statement: statement && { ...statement, source: shownSource(asker, statement, path) },
  };
}

function requireSubject(catalog: CatalogView, asker: Grant, name: string): AccessKey {
  const key = readKeyByPublicId(catalog, name);
  const isOwn = name === asker.publicId || (key?.parent !== undefined && key.parent === asker.keyId);
  if (!isOwn) requireFullAccess(asker, "ask about other users or keys");
  if (key?.clientId === asker.clientId && key.link === undefined) return key;
  throw new DepositoError("key-not-found", `there is no user or key ${name}`);
}

function parseAction(text: string): Action | S3Action {
  const action = [...actions, ...s3Actions].find((each) => each.toLowerCase() === text.toLowerCase());
  if (action !== undefined) return action;
  throw new DepositoError(
    "invalid-body",
    `the action is unknown: name one of ${actions.join(", ")}, or an S3 action such as s3:GetObject, s3:PutObject, s3:DeleteObject or s3:ListBucket`,
  );
}

const isS3Action = (action: Action | S3Action): action is S3Action => action.startsWith("s3:");
const s3ActionOf = (action: Action | S3Action): S3Action => (isS3Action(action) ? action : actionsOfRight[action][0]);
const isFolder = (path: string) => path === "" || path.endsWith("/");

/**
 * Returns the path on which the action is decided. Given `photos/2024`, that is `photos/2024` for an action on objects,
 * `photos/2024/` for a listing or `configure`, and `photos/` for an action on buckets.
 */
function pathFor(action: Action | S3Action, text: string): string {
  if (prefixOfFolder(text) === "" || action === "s3:ListAllMyBuckets") return "";
  const path = parseFileName(text.replace(/^(?:arn:aws:s3:::)?(?:all-files\/)?(?=.)/s, ""));
  const named = s3ActionOf(action);
  if (factsOf(named).on === "object") return path;
  const folder = isFolder(path) ? path : `${path}/`;
  return isListing(named) || action === "configure" ? folder : bucketOf(folder);
}

/**
 * Returns the existing file or folder that `path` means. People leave out a folder's slash, so `team/secret` is the
 * file of that name, or else the folder. Undefined if neither exists, or if the asker may not learn that.
 */
async function storedPathOf(
  { replication: { catalog } }: ServiceOptions,
  asker: Grant,
  path: string,
): Promise<string | undefined> {
  if (isFolder(path)) return path;
  const { clientId } = asker;
  if (asker.may("get", path) && readFile(catalog, clientId, path as FileName) !== undefined) return path;
  const folder = `${path}/`;
  if (!listsWhole(asker, folder)) return undefined;
  if (bucketOf(folder) === folder && isConfigured(catalog, clientId, folder)) return folder;
  return (await catalog.range({ ...fileRange(clientId, folder, undefined), limit: 1 })).length > 0 ? folder : undefined;
}

/** Whether the deciding statement names this folder or something in it. Such a folder need not have files yet. */
function isNamedByStatement(access: Access, action: Action | S3Action, folder: string): boolean {
  const right = isS3Action(action) ? (factsOf(action).answersFor[0] ?? "any") : action;
  const prefixes = decideOn(access, action, folder).statement?.prefixes(s3ActionOf(action), right) ?? [];
  return prefixes.some((prefix) => prefix.startsWith(folder));
}

function decideOn(access: Access, action: Action | S3Action, path: string): Decision {
  return isS3Action(action)
    ? decideAction(access, action, path)
    : access.decide(action, path, { isPrefix: isFolder(path) });
}

/**
 * A request uses each of these actions only together with a right, so that right is checked too. For example,
 * `s3:GetObjectAttributes` is of no use without `get`.
 */
const rightsNeededWith: Readonly<Partial<Record<S3Action, readonly Action[]>>> = {
  "s3:GetObjectAttributes": ["get"],
  "s3:GetObjectVersionAttributes": ["get"],
  "s3:BypassGovernanceRetention": ["lock"],
};

/** Rights on folders can allow a part of an action: `add` allows `s3:PutObject` only for a new name. */
function decideAction(access: Access, action: S3Action, path: string): Decision {
  const { on, answersFor } = factsOf(action);
  const details = { action, isPrefix: isFolder(path) };
  if (isListing(action)) access.describe({ listing: new Map([["prefix", path.slice(bucketOf(path).length)]]) });
  const rights = rightsNeededWith[action] ?? answersFor;
  if (rights.length > 0) {
    const decisions = rights.map((right) => access.decide(right, path, details));
    const best = strongest(decisions);
    return decisions.every(({ allows }) => allows === best.allows) ? best : { ...best, allows: "some" };
  }
  // Any right inside a bucket is enough to read its settings.
  const inside = on === "bucket" && path !== "" ? access.prefixes("any", details) : [];
  const names = [path, ...inside.filter((prefix) => prefix.startsWith(path))];
  return strongest(names.map((name) => access.decide("any", name, details)));
}

function strongest(decisions: readonly Decision[]): Decision {
  const first = (coverage: Coverage) => decisions.find(({ allows }) => allows === coverage);
  return first("all") ?? first("some") ?? (decisions[0] as Decision);
}
