/**
 * HTTP routes for a bucket's versioning, lifecycle rules and event subscriptions. Each has the action, the validation
 * and the service call of its S3 operation.
 */

import { hash } from "node:crypto";
import { z } from "zod";
import { isVersionLimit } from "../../../../../client/base/version-limits.ts";
import {
  type BucketLifecycle,
  type BucketSubscriptions,
  bucketLifecycle,
  bucketSubscriptions,
  bucketVersioning,
  type LifecycleRuleJson,
  type SubscriptionJson,
  subscriptionsEdit,
  type VersioningEdit,
  versioningEdit,
  versioningPlan,
} from "../../../../../client/wire/bucket.ts";
import { rulesPlan } from "../../../../../client/wire/rules.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import { type Subscription, subscriptionsDigest } from "../../../../catalog/events/subscriptions.ts";
import { webhookArn } from "../../../../catalog/events/webhooks.ts";
import { type FileName, parseFileName } from "../../../../catalog/model/names.ts";
import type { FolderRules } from "../../../../catalog/tables/rules.ts";
import { checkSubscriptions, parseSubscription } from "../../../../s3-format/bucket/notification.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { parseLifecycleRules } from "../../../../s3-format/lifecycle/parse-rules.ts";
import { seesSetting, setVersioningStatus } from "../../../../service/folders/buckets.ts";
import { guardLifecycle, guardSubscriptions } from "../../../../service/folders/closed-folders.ts";
import { findConfiguration, type S3Rule } from "../../../../service/folders/lifecycle/configuration.ts";
import { dayMs, toS3Rules, withConfiguration } from "../../../../service/folders/lifecycle/folder-rules.ts";
import { withoutReported } from "../../../../service/folders/lifecycle/own-rules.ts";
import { requireBucketWrite } from "../../../../service/folders/setting-rules.ts";
import type { VersioningRequest } from "../../../../service/folders/versioning-steps.ts";
import type { S3Action } from "../../../../service/policy/actions.ts";
import { forbiddenAction } from "../../../../service/request/missing-right.ts";
import { refusalOf, requireConfigure } from "../../../../service/request/permissions.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { type ClientCall, clientRoute } from "../../declare-route.ts";
import { lifecycleElements, lifecycleRuleJson } from "../../json/lifecycle-json.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { bucketParameter, findBucket } from "./buckets.ts";
import { planJson } from "./rules.ts";

type BucketCall = ClientCall & { readonly folder: FileName };

interface ConfigRoute {
  readonly id: string;
  readonly method: "get" | "put" | "post";
  readonly path: string;
  readonly action: S3Action;
  readonly summary: string;
  /** Runs before the bucket is looked up, so that a refusal does not depend on whether the bucket exists. */
  readonly requireRight?: (call: BucketCall) => void;
}

export function bucketConfigRoutes(options: ApiOptions): readonly Route[] {
  return [...versioningRoutes(options), ...lifecycleRoutes(options), ...subscriptionRoutes(options)];
}

function configRoute({ service }: ApiOptions, { id, method, path, action, summary, requireRight }: ConfigRoute) {
  const problems = ["invalid-name", "bucket-not-found"] as const;
  const route = clientRoute(id, method, path, [action])
    .describe(summary)
    .parameter(bucketParameter)
    .read(({ name }) => ({ folder: parseFileName(`${name}/`) }))
    .guard(async (call) => {
      const { grant, folder, name } = call;
      const details = { action, isPrefix: true };
      if (grant.access.reach("any", folder, details) === "none")
        throw forbiddenAction(grant, action, folder, grant.access.decide("any", folder, details));
      requireRight?.(call);
      await findBucket(service, grant.ofClient(), name);
    });
  if (method === "get") return route.problems(...problems);
  if (method === "post") return route.problems(...problems, "precondition-failed", "limit-reached");
  return route
    .problems(...problems, "invalid-header", "precondition-failed", "limit-reached")
    .headers(idempotencyHeader);
}

function contextOf({ exchange, grant, folder, body }: BucketCall & { readonly body: object }) {
  return requestContextOf(exchange, grant, { name: folder, operation: "set", fingerprint: JSON.stringify(body) });
}

/** Runs a reader of S3's documents. @throws {DepositoError} `invalid-body` */
function validated<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw error instanceof S3Error ? new DepositoError("invalid-body", error.message, { cause: error }) : error;
  }
}

function versioningRoutes(options: ApiOptions): readonly Route[] {
  const { buckets } = options.service;
  const path = "/v1/bucket-versioning/{name}";
  const read = ({ grant, folder }: BucketCall) => ({
    status: buckets.versioningStatus(grant, folder) ?? ("off" as const),
  });
  return [
    configRoute(options, {
      id: "getBucketVersioning",
      method: "get",
      path,
      action: "s3:GetBucketVersioning",
      summary: "Read a bucket's S3 versioning status",
    }).json(200, "The status", bucketVersioning, read),
    configRoute(options, {
      id: "setBucketVersioning",
      method: "put",
      path,
      action: "s3:PutBucketVersioning",
      summary: "Enable or suspend a bucket's S3 versioning. Existing versions stay, unless `keep` limits them",
      requireRight({ grant, folder }) {
        if (!grant.may("configure", folder)) requireBucketWrite(grant, folder);
      },
    })
      .body(versioningEdit, options.config.limits)
      .json(200, "The status", bucketVersioning, async (call) => {
        const { exchange, grant, folder, name, body } = call;
        if (body.keep !== undefined) {
          await buckets.limitVersions(grant, versioningRequestOf(options, call, body), (step) =>
            requestContextOf(exchange, grant, {
              name: parseFileName(`versioning/${folder}${step}`),
              operation: "set",
              fingerprint: JSON.stringify(body),
            }),
          );
          return read(call);
        }
        if (await setVersioningStatus(buckets, grant, folder, body.status, () => contextOf(call))) return read(call);
        throw new DepositoError("precondition-failed", `${name} has Object Lock, so its versioning must stay enabled`);
      }),
    versioningPlanRoute(options),
  ];
}

/** Not a `dryRun` of the edit, whose released response has only one type. */
function versioningPlanRoute(options: ApiOptions): Route {
  return configRoute(options, {
    id: "planBucketVersioning",
    method: "post",
    path: "/v1/bucket-versioning-plans/{name}",
    action: "s3:PutBucketVersioning",
    summary: "Report what a change of a bucket's versioning would delete now, and keep afterwards. Changes nothing",
    requireRight: ({ grant, folder }) => requireConfigure(grant, folder, "change a bucket's versioning"),
  })
    .body(versioningEdit, options.config.limits)
    .slowJson("The effect", versioningPlan, async (call) => {
      const request = versioningRequestOf(options, call, call.body);
      const isAborted = () => call.exchange.response.destroyed;
      const { history, ...plan } = await options.service.buckets.planVersioning(call.grant, request, { isAborted });
      return {
        ...planJson({ ...plan, expiresEarlier: false }),
        history: { days: history.periodMs / dayMs, keepsNewest: history.keepsNewest },
      };
    });
}

/** @throws {DepositoError} `invalid-body` */
function versioningRequestOf(
  options: ApiOptions,
  call: BucketCall,
  { status, keep }: VersioningEdit,
): VersioningRequest {
  const { folder: bucket } = call;
  if (keep === undefined) return { bucket, status };
  const { days, newest } = keep;
  if (status !== "enabled") throw new DepositoError("invalid-body", "keep: needs the status enabled");
  if (days !== undefined && newest !== undefined)
    throw new DepositoError("invalid-body", "keep: send either days or newest");
  const replaceLimits = (limits: readonly LifecycleRuleJson[]) => (rows: readonly FolderRules[]) => {
    const stored = toS3Rules(rows, bucket, options.service.remotes.names());
    const others = stored.map(lifecycleRuleJson).filter((rule) => !isVersionLimit(rule));
    if (others.length === stored.length && limits.length === 0) return rows;
    return withLifecycle(options, call, rows, { rules: [...others, ...limits], revision: revisionOf(stored) });
  };
  const limit = {
    periodMs: days && Math.round(days * dayMs),
    withoutRules: replaceLimits([]),
    withCountRule: newest === undefined ? undefined : replaceLimits([{ id: "", enabled: true, keepsNewest: newest }]),
  };
  return { bucket, status, limit };
}

function lifecycleRoutes(options: ApiOptions): readonly Route[] {
  const { service, config } = options;
  const path = "/v1/bucket-lifecycle/{name}";
  const requireRight = ({ grant, folder }: BucketCall) =>
    requireConfigure(grant, folder, "see or change lifecycle rules");
  const read = async ({ grant, folder }: BucketCall): Promise<BucketLifecycle> => {
    const rows = service.rules.list(grant, folder);
    await guardLifecycle(grant, folder, rows);
    const stored = toS3Rules(rows, folder, service.remotes.names());
    return { rules: stored.map(lifecycleRuleJson), revision: revisionOf(stored) };
  };
  const result = jsonResponse(
    "The rules or, with `dryRun`, the effect that they would have now",
    z.union([bucketLifecycle, rulesPlan]),
  );
  return [
    configRoute(options, {
      id: "getBucketLifecycle",
      method: "get",
      path,
      action: "s3:GetLifecycleConfiguration",
      summary: "List a bucket's lifecycle rules",
      requireRight,
    }).json(200, "The rules", bucketLifecycle, read),
    configRoute(options, {
      id: "setBucketLifecycle",
      method: "put",
      path,
      action: "s3:PutLifecycleConfiguration",
      summary: "Replace a bucket's lifecycle rules. They apply to both existing and future files",
      requireRight,
    })
      .query(editQuery)
      .body(bucketLifecycle, config.limits)
      .respond({ 200: result }, async (call) => {
        const { exchange, grant, folder, query, body } = call;
        const change = (rows: readonly FolderRules[]) => withLifecycle(options, call, rows, body);
        const context = { ...contextOf(call), isLifecycle: true } as const;
        if (query.dryRun)
          return await sendJsonWithKeepAlive(
            exchange,
            service.rules.planReplacement(grant, folder, change, context).then(planJson),
          );
        // A retry carries the revision that its first attempt has replaced.
        if (!service.buckets.wasApplied(context)) await service.rules.replace(grant, folder, change, context);
        sendJson(exchange, 200, await read(call));
      }),
  ];
}

function revisionOf(rules: readonly S3Rule[]): string {
  return hash("sha256", JSON.stringify(rules));
}

/** The log accepts the result only if `rows` are still the bucket's rules, so the revision is checked in its order. */
function withLifecycle(
  { service, config }: ApiOptions,
  { grant, folder }: BucketCall,
  rows: readonly FolderRules[],
  edit: BucketLifecycle,
): readonly FolderRules[] {
  const remotes = service.remotes.names();
  const stored = toS3Rules(rows, folder, remotes);
  if (revisionOf(stored) !== edit.revision)
    throw new DepositoError("precondition-failed", "the lifecycle rules were changed meanwhile: read them again");
  if (edit.rules.length === 0) return withConfiguration(rows, folder, undefined);
  const classes = { storageClasses: config.s3?.storageClasses ?? {}, remotes };
  const rules = validated(() => parseLifecycleRules({ Rule: lifecycleElements(edit.rules, stored) }, folder, classes));
  // `withConfiguration` works out the remote folders anew.
  const { remoteFolders: _, ...configuration } = { ...findConfiguration(rows, folder), rules };
  return withConfiguration(
    rows,
    folder,
    withoutReported(configuration, service.rules.reportableToS3(grant, folder), folder),
  );
}

function subscriptionRoutes(options: ApiOptions): readonly Route[] {
  const { buckets } = options.service;
  const path = "/v1/bucket-subscriptions/{name}";
  const read = async ({ grant, folder }: BucketCall): Promise<BucketSubscriptions> => {
    const { subscriptions = [] } = buckets.settings(grant, folder);
    await guardSubscriptions(grant, folder, subscriptions);
    return {
      subscriptions: subscriptions.map((each) => ({ ...each, events: [...each.events] })),
      revision: subscriptionsDigest(subscriptions),
      webhooks: grant.may("bucket", folder, { action: "s3:PutBucketNotification" }) ? buckets.webhooks(grant) : [],
    };
  };
  return [
    configRoute(options, {
      id: "getBucketSubscriptions",
      method: "get",
      path,
      action: "s3:GetBucketNotification",
      summary: "List which of a bucket's events go to which webhooks",
      requireRight({ grant, folder }) {
        if (!seesSetting(grant, folder, "subscriptions"))
          throw refusalOf(grant, "bucket", folder, "not see these subscriptions");
      },
    }).json(200, "The subscriptions", bucketSubscriptions, read),
    configRoute(options, {
      id: "setBucketSubscriptions",
      method: "put",
      path,
      action: "s3:PutBucketNotification",
      summary: "Replace a bucket's event subscriptions",
      requireRight: ({ grant, folder }) => requireBucketWrite(grant, folder),
    })
      .body(subscriptionsEdit, options.config.limits)
      .json(200, "The subscriptions", bucketSubscriptions, async (call) => {
        const { grant, folder, body } = call;
        const context = contextOf(call);
        if (buckets.wasApplied(context)) return read(call);
        const wanted = validated(() => parseSubscriptions(body.subscriptions, buckets.subscribable(grant, folder)));
        await buckets.replaceSubscriptions(grant, folder, { seen: body.revision, wanted }, context);
        return read(call);
      }),
  ];
}

function parseSubscriptions(list: readonly SubscriptionJson[], webhooks: readonly string[]): readonly Subscription[] {
  const subscriptions = list.map(({ id = "", webhook, events, prefix = "", suffix = "" }) => {
    const FilterRule = Object.entries({ prefix, suffix }).map(([Name, Value]) => ({ Name, Value }));
    return parseSubscription(
      { Id: id, Queue: webhookArn(webhook), Event: events, Filter: { S3Key: { FilterRule } } },
      webhooks,
    );
  });
  checkSubscriptions(subscriptions);
  return subscriptions;
}
