/**
 * The S3 actions that a policy must allow for each route that a client can call. The service asks for them name by
 * name. A route with none reads or changes no file: it is open to every key, or needs the right to administer.
 */

import type { S3Action } from "../../service/policy/actions.ts";
import type { Route } from "./route.ts";

const [list, get, put, remove] = ["s3:ListBucket", "s3:GetObject", "s3:PutObject", "s3:DeleteObject"] as const;
const history = ["s3:ListBucketVersions", "s3:GetObjectVersion"] as const;
const purge = "s3:DeleteObjectVersion";

/** By method and the first segment after `/v1/`, or by that segment alone. */
const routeActions: Readonly<Record<string, readonly S3Action[]>> = {
  "get files": [get],
  "head files": [get],
  "put files": [put],
  "delete files": [remove],
  "get records": [list, get],
  "patch records": [get, put, remove],
  copies: [get, put],
  uploads: [put],
  changes: [list, get, put, remove],
  "get archive": [list, get],
  "post archive": [get, put],
  links: [get, put],
  usage: [list],
  cluster: [list],
  "get versions": history,
  "post versions": [...history, put],
  "delete versions": [purge],
  past: history,
  reverts: [...history, put, remove],
  purges: [...history, purge],
  "get buckets": [list],
  "put buckets": ["s3:CreateBucket", "s3:PutLifecycleConfiguration"],
  "patch buckets": ["s3:PutBucketPolicy", "s3:PutLifecycleConfiguration"],
  "delete buckets": ["s3:DeleteBucket"],
  "get rules": ["s3:GetLifecycleConfiguration"],
  "patch rules": ["s3:PutLifecycleConfiguration"],
  "rule-moves": ["s3:PutLifecycleConfiguration"],
  "get public-folders": ["s3:PutBucketPolicy"],
  "put public-folders": ["s3:PutBucketPolicy"],
  "delete public-folders": ["s3:DeleteBucketPolicy"],
  ...Object.fromEntries(
    ["clients", "keys", "users", "groups", "password", "sessions", "remotes"].map((name) => [name, []]),
  ),
};

/** Undefined if the route declares nothing. */
export function actionsOfRoute({ method, path }: Pick<Route, "method" | "path">): readonly S3Action[] | undefined {
  const [, , segment = ""] = path.split("/");
  return routeActions[`${method} ${segment}`] ?? routeActions[segment];
}
