/** Evaluates the conditions of a WebDAV request, and hands its lock tokens to the service. */

import { DepositoError } from "../../../base/errors.ts";
import { parseLockToken } from "../../../base/ids.ts";
import type { Match } from "../../../catalog/commands/command-types.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import { resolveUnmodifiedSince } from "../../headers/conditions.ts";
import { parsePreconditions, shownFileTag } from "../../headers/entity-tags.ts";
import { type Condition, type ConditionList, parseIf } from "./if-header.ts";
import { type DavCall, pathOfUrl, type Resource, resolve } from "./resources.ts";

/** The URL scheme of lock tokens. Older versions of Office know no other. */
const tokenScheme = "opaquelocktoken:";
/** The most lock tokens in one request. Each token goes into the Raft log with every file that the request changes. */
const maxTokens = 32;

export function tokenUrl(token: string): string {
  return tokenScheme + token;
}

/** Returns the lock token in a URL, or undefined if the URL cannot be a token of this server. */
export function tokenOfUrl(url: string): string | undefined {
  return url.startsWith(tokenScheme) ? parseLockToken(url.slice(tokenScheme.length)) : undefined;
}

/**
 * Checks `If`, `If-Match`, `If-None-Match` and `If-Unmodified-Since`. A condition on the target's content is also
 * written into the request's `If-Match` or `If-None-Match`, so that the condition is checked again when the change is
 * applied.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`, `node-mismatch`
 */
export async function checkConditions(call: DavCall, target: Resource, destination?: Resource): Promise<void> {
  const { headers } = call.exchange.request;
  const lists = headers.if === undefined ? [] : parseIf(String(headers.if));
  const conditions = lists.flatMap((list) => list.conditions);
  const tokens = new Set(conditions.flatMap((each) => ("token" in each ? (tokenOfUrl(each.token) ?? []) : [])));
  if (tokens.size > maxTokens)
    throw new DepositoError("invalid-header", `If may have at most ${maxTokens} lock tokens`);
  call.options.service.davLocks.respect(call.grant, [...tokens]);
  await checkHttpConditions(call, target);
  if (lists.length === 0) return;
  if (!(await holdsAny(call, lists, destination === undefined ? [target] : [target, destination])))
    throw new DepositoError("precondition-failed", "If does not hold: the lock has ended, or the file has changed");
  if (target.kind === "folder" || !conditions.some((each) => "etag" in each)) return;
  const tag = tagOf(call, target);
  if (tag === undefined) headers["if-none-match"] = "*";
  else headers["if-match"] = tag;
}

async function checkHttpConditions(call: DavCall, target: Resource): Promise<void> {
  const { options, grant } = call;
  const { headers } = call.exchange.request;
  if (headers["if-unmodified-since"] !== undefined) {
    if (target.kind === "folder")
      throw new DepositoError("invalid-header", "If-Unmodified-Since works only for a file");
    const file = { grant, name: target.name, changedMs: modifiedAtOf, mayBeRetry: false };
    const converted = await resolveUnmodifiedSince(options, headers, {
      ...file,
      tagOf: () => tagOf(call, target) ?? "",
    });
    Object.assign(headers, converted);
  }
  const { ifMatch, ifNoneMatch } = parsePreconditions(headers);
  const matches = (match: Match) =>
    target.kind !== "missing" && (match.type === "any" || match.tags.includes(tagOf(call, target) ?? ""));
  if (ifMatch !== undefined && !matches(ifMatch))
    throw new DepositoError("precondition-failed", "If-Match does not hold: the file has changed, or is gone");
  if (ifNoneMatch !== undefined && matches(ifNoneMatch))
    throw new DepositoError("precondition-failed", "If-None-Match does not hold: this name is in use");
}

/**
 * Whether all conditions of at least one list hold. `own` is the request's target, and then its destination if it has
 * one. A list without a URL is about the target, but may also name the destination's lock token, as programs do.
 */
async function holdsAny(call: DavCall, lists: readonly ConditionList[], own: readonly Resource[]): Promise<boolean> {
  // A header can have thousands of lists about one URL, which is looked up only once.
  for (const [url, group] of Map.groupBy(lists, (list) => list.url)) {
    const path = url === undefined ? undefined : pathOfUrl(url);
    const resources = url === undefined ? own : path === undefined ? [] : [await resolve(call, path)];
    const tag = resources[0] && tagOf(call, resources[0]);
    const locks = resources.flatMap(({ name }) => call.options.service.davLocks.over(call.grant, name));
    const tokens = new Set(locks.map(({ token }) => tokenUrl(token)));
    const holds = (each: Condition) => ("etag" in each ? each.etag === tag : tokens.has(each.token)) !== each.isNegated;
    if (group.some(({ conditions }) => conditions.every(holds))) return true;
  }
  return false;
}

function tagOf({ options }: DavCall, resource: Resource): string | undefined {
  return resource.kind === "file" ? shownFileTag(options.service.clusterKeys, resource.record) : undefined;
}

/**
 * Returns the `Depth` header, which defaults to `infinity`.
 * @throws {DepositoError} `invalid-header` if the depth is not among `allowed`
 */
export function depthOf<Depth extends string>({ exchange }: DavCall, allowed: readonly Depth[]): Depth {
  const given = String(exchange.request.headers.depth ?? "infinity").toLowerCase();
  const depth = allowed.find((each) => each === given);
  if (depth === undefined) throw new DepositoError("invalid-header", `Depth must be ${allowed.join(" or ")}`);
  return depth;
}
