/**
 * HTTP routes to list and change folder rules: the default replica count, lifecycle actions by age, how long
 * noncurrent versions are kept, encryption and Object Lock. The API counts in days; the catalog stores milliseconds.
 */

import { z } from "zod";
import { noRemote } from "../../../../../client/base/remote-address.ts";
import { foldersQuery } from "../../../../../client/wire/list-page.ts";
import {
  allRules,
  type FilteredRuleJson,
  type FolderRulesJson,
  folderRules,
  optOut,
  type RulesEdit,
  type RulesPlanJson,
  rulesEdit,
  rulesMove,
  rulesMoved,
  rulesPlan,
  rulesSummary,
  rulesSummaryQuery,
  type ServerEncryption,
} from "../../../../../client/wire/rules.ts";
import { editQuery } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { ClientId, ReplicaCount } from "../../../../base/ids.ts";
import { rulesChangeFingerprint } from "../../../../catalog/codec/released-names.ts";
import { bucketOf } from "../../../../catalog/folders/folder.ts";
import { type FileName, parseFileName, prefixOfFolder } from "../../../../catalog/model/names.ts";
import type { ServerSealKind } from "../../../../catalog/model/types.ts";
import type { FilteredRule } from "../../../../catalog/tables/filtered-rules.ts";
import {
  type FileRules,
  type FolderRules,
  foreverMs,
  type RulesChange,
  restorablePeriodMs,
  s3VersionsPeriodMs,
  trashPeriodMs,
} from "../../../../catalog/tables/rules.ts";
import { dayMs } from "../../../../service/folders/lifecycle/folder-rules.ts";
import type { ChangePlan } from "../../../../service/folders/rules.ts";
import type { FilteredSummary, PeriodSummary } from "../../../../service/folders/rules-summary.ts";
import type { RemoteName } from "../../../../service/remotes/types.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendJson } from "../../../response.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { sendJsonWithKeepAlive } from "../../../transfer/slow-response.ts";
import { clientRoute, operatorRoute } from "../../declare-route.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { checkFolders } from "./folder-moves.ts";

export function rulesRoutes({ service, config }: ApiOptions): readonly Route[] {
  const path = "/v1/rules";
  const inForceOf = ({ clientId }: Grant, { folder }: FolderRules) =>
    service.rules.of({ clientId, name: folder as FileName });
  const rulesJson = (grant: Grant, rules: FolderRules) =>
    folderRulesJson(rules, inForceOf(grant, rules), service.remotes.names());
  /** A folder's entries in the two lists of the response. */
  const listed = (grant: Grant, rules: FolderRules) => {
    const inForce = inForceOf(grant, rules);
    const folder = folderRulesJson(rules, inForce, service.remotes.names());
    const bucket = { ...bucketJson(rules), ...otherPeriodJson(rules, inForce), ...filteredJson(rules) };
    // Omit folders that have only S3 bucket settings; the S3 API reports those.
    const isShown = hasFields(folder) || (bucket.trashDays ?? bucket.s3VersionsDays ?? bucket.filtered) !== undefined;
    if (!isShown && !hasFields(bucket)) return undefined;
    return { folder: isShown ? folder : undefined, bucket: hasFields(bucket) ? bucket : undefined };
  };
  return [
    clientRoute("listRules", "get", path, ["s3:GetLifecycleConfiguration"])
      .describe("List the rules of the client's folders")
      .query(foldersQuery)
      .longJson(
        "Every folder that has rules. A restricted key gets those that reach its folders",
        allRules,
        async ({ grant, query }) => {
          const { entries, next } = await service.rules.visibleTo(grant, query, (rules) => listed(grant, rules));
          return {
            folders: jsonArray(
              entries.flatMap(({ folder }) => folder ?? []),
              (json) => json,
            ),
            buckets: jsonArray(
              entries.flatMap(({ bucket }) => bucket ?? []),
              (json) => json,
            ),
            next,
            defaultReplicas: service.rules.defaultReplicas(),
            defaultEncryption: encryptionJson(service.rules.defaultEncryption()),
            canChange: grant.mayAnywhere("configure", { action: "s3:PutLifecycleConfiguration" }),
            ...(!grant.knowsAllFolders && { isPartial: true }),
          };
        },
      ),
    operatorRoute("confirmOptOut", "post", "/v1/cluster/opt-outs/confirm")
      .describe("Confirm a remote rule that takes a folder out of the backup, which ends the problem `backup-opt-out`")
      .problems("precondition-failed")
      .body(optOut, config.limits)
      .json(200, "The rule is confirmed", optOut, async ({ exchange, body }) => {
        await service.rules.confirmOptOut(body.client.toLowerCase() as ClientId, body.folder);
        exchange.response.locals.audit?.onChange(
          { change: "confirm-opt-out", name: body.client, folder: body.folder },
          true,
        );
        return body;
      }),
    clientRoute("changeRules", "patch", path, ["s3:PutLifecycleConfiguration"])
      .describe("Change a folder's rules. They apply to both existing and future files")
      .problems(
        "invalid-name",
        "invalid-header",
        "replicas-out-of-range",
        "precondition-failed",
        "limit-reached",
        "remote-unknown",
        "encryption-not-set-up",
        "encryption-key-missing",
      )
      .headers(idempotencyHeader)
      .query(editQuery)
      .body(rulesEdit, config.limits)
      .respond(
        {
          200: jsonResponse(
            "The folder's updated rules or, with `dryRun`, the effect that they would have now",
            z.union([folderRules, rulesPlan]),
          ),
        },
        async ({ exchange, grant, query: { dryRun }, body }) => {
          const { folder: named, remote, acceptEarlierExpiry, ...edit } = body;
          const folder = prefixOfFolder(named);
          // A prefix without a trailing slash is accepted only if an S3 lifecycle configuration has already given it a
          // rule. Such a prefix need not be a valid name.
          if (folder.endsWith("/")) parseFileName(folder);
          if (
            !/^$|\/$/.test(folder) &&
            (await service.rules.changeable(grant, folder)).every((rules) => rules.folder !== folder)
          )
            throw new DepositoError("invalid-body", "folder: must end with /");
          if (edit.lock !== undefined && (folder === "" || bucketOf(folder) !== folder))
            throw new DepositoError("invalid-body", "lock: applies to a whole bucket, so name a top-level folder");
          const change = {
            ...changeOf(edit),
            remote: typeof remote === "string" ? service.remotes.resolve(remote) : remote,
          };
          const fingerprint = rulesChangeFingerprint(folder, change);
          const context = requestContextOf(exchange, grant, {
            name: parseFileName("rules"),
            operation: "set",
            fingerprint,
          });
          if (!dryRun) {
            const acceptsEarlierExpiry = acceptEarlierExpiry === true || undefined;
            const changed = await service.rules.set(grant, folder, change, { ...context, acceptsEarlierExpiry });
            return sendJson(exchange, 200, { ...rulesJson(grant, changed), ...(edit.lock && bucketJson(changed)) });
          }
          // A dry run scans every file in the folder, so it can be slow.
          await sendJsonWithKeepAlive(exchange, service.rules.plan(grant, folder, change, context).then(planJson));
        },
      ),
    moveRoute({ service, config }),
    summaryRoute({ service }),
  ];
}

function summaryRoute({ service }: Pick<ApiOptions, "service">): Route {
  return clientRoute("summarizeRules", "get", "/v1/rule-summary", ["s3:GetLifecycleConfiguration"])
    .describe("Get the periods in force in a folder, each with whatever deletes earlier there")
    .problems("invalid-name")
    .query(rulesSummaryQuery)
    .json(200, "The periods", rulesSummary, async ({ grant, query }) => {
      const folder = prefixOfFolder(query.folder);
      if (folder.endsWith("/")) parseFileName(folder);
      const { history, expiry, uploadAge, idleUploads, replicas, isPartial } = await service.rules.summary(
        grant,
        folder,
      );
      return {
        history: { ...filteredSummaryJson(history), keepsNewest: history.keepsNewest },
        expiry: filteredSummaryJson(expiry),
        uploads: { age: periodJson(uploadAge), idle: periodJson(idleUploads) },
        replicas,
        ...(isPartial && { isPartial }),
      };
    });
}

function periodJson({ periodMs, shorterIn }: PeriodSummary) {
  return {
    days: periodMs / dayMs,
    shorterIn: shorterIn.map((each) => ({ folder: each.folder, days: each.periodMs / dayMs })),
  };
}

function filteredSummaryJson(summary: FilteredSummary) {
  const filtered = summary.filtered.map(({ folder, rule }) => ({ folder, ...filteredRuleJson(rule) }));
  return { ...periodJson(summary), filtered };
}

function moveRoute({ service, config }: Pick<ApiOptions, "service" | "config">): Route {
  return clientRoute("moveRules", "post", "/v1/rule-moves", ["s3:PutLifecycleConfiguration"])
    .describe(
      "Take the rules of a renamed folder and its subfolders to the new name. Send it before moving the files, and again afterwards",
    )
    .problems("invalid-name", "precondition-failed", "limit-reached")
    .query(editQuery)
    .body(rulesMove, config.limits)
    .json(
      200,
      "What became of the rules or, with `dryRun`, what would",
      rulesMoved,
      async ({ exchange, grant, query, body }) => {
        const { dryRun: isDryRun } = query;
        const { from, to } = body;
        checkFolders(body);
        const isAborted = () => exchange.response.destroyed;
        const leavesDenial = (await service.moves.openings(grant, [body])).some(({ code }) => code === "denial-left");
        const moved = await service.rules.move(grant, { from, to, isDryRun, isAborted });
        return { ...moved, ...(leavesDenial && { leavesDenial }) };
      },
    );
}

function changeOf({
  replicas,
  later,
  deleteAfterDays,
  keepVersionsDays,
  endUploadsAfterDays,
  encryption,
  lock,
}: Omit<RulesEdit, "folder" | "remote" | "acceptEarlierExpiry">): RulesChange {
  return {
    // The casts are safe: the schema accepts only positive integers.
    replicas: replicas as ReplicaCount | null | undefined,
    later: later && { afterMs: msOf(later.afterDays), replicas: later.replicas as ReplicaCount },
    removeAfterMs: msOf(deleteAfterDays),
    restorableMs: msOf(keepVersionsDays),
    endUploadsMs: msOf(endUploadsAfterDays),
    encryption: encryption && sealKinds[encryption],
    ...(lock && lockChangeOf(lock)),
  };
}

export const sealKinds: Readonly<Record<ServerEncryption, ServerSealKind>> = { "sse-s3": "s3", "sse-kms": "kms" };

export function encryptionJson(kind: ServerSealKind | undefined): ServerEncryption | undefined {
  return kind && `sse-${kind}`;
}

function lockChangeOf({ retention }: NonNullable<RulesEdit["lock"]>): RulesChange {
  return {
    s3Versions: "enabled",
    hasLocks: true,
    retention: retention === undefined ? null : { mode: retention.mode, forMs: msOf(retention.days) },
  };
}

function msOf<T extends number | null | undefined>(days: T): T {
  return (typeof days === "number" ? Math.round(days * dayMs) : days) as T;
}

function folderRulesJson(
  { folder, ...rules }: FolderRules,
  inForce: FileRules,
  remotes: readonly RemoteName[],
): FolderRulesJson {
  // A rule that names a removed remote acts like `none`.
  const remote = rules.remote && (remotes.find(({ id }) => id === rules.remote)?.name ?? noRemote);
  const { replicas, later, removeAfterMs, endUploadsMs, encryption } = rules;
  const restorableMs = restorablePeriodMs(rules, inForce);
  return {
    folder,
    ...(replicas && { replicas }),
    ...(later && { later: { afterDays: later.afterMs / dayMs, replicas: later.replicas } }),
    ...(removeAfterMs !== undefined && { deleteAfterDays: removeAfterMs / dayMs }),
    ...(restorableMs !== undefined && { keepVersionsDays: restorableMs / dayMs }),
    ...(endUploadsMs !== undefined && { endUploadsAfterDays: endUploadsMs / dayMs }),
    ...(remote !== undefined && { remote }),
    ...(encryption && { encryption: encryptionJson(encryption) }),
  };
}

function filteredJson({ filtered }: FolderRules): Pick<FolderRulesJson, "filtered"> {
  return filtered === undefined ? {} : { filtered: filtered.map(filteredRuleJson) };
}

function filteredRuleJson({ afterMs, onDate, tags, ...rule }: FilteredRule): FilteredRuleJson {
  return {
    ...rule,
    ...(afterMs > 0 && { afterDays: afterMs / dayMs }),
    ...(onDate !== undefined && { onDate: new Date(onDate).toISOString().slice(0, 10) }),
    ...(tags && { tags: Object.fromEntries(tags.map(({ key, value }) => [key, value])) }),
  };
}

function hasFields(rules: FolderRulesJson): boolean {
  return Object.keys(rules).length > 1;
}

function bucketJson({ folder, s3Versions, hasLocks, retention }: FolderRules): FolderRulesJson {
  return {
    folder,
    ...(s3Versions === "enabled" && { versioned: true }),
    ...(hasLocks && { lock: retention ? { retention: { mode: retention.mode, days: retention.forMs / dayMs } } : {} }),
  };
}

/** In a bucket with S3 versioning, the folder's period that `keepVersionsDays` does not show, if it differs. */
function otherPeriodJson(
  rules: FolderRules,
  inForce: FileRules,
): Pick<FolderRulesJson, "trashDays" | "s3VersionsDays"> {
  const [trashMs, s3VersionsMs = foreverMs] = [trashPeriodMs(rules), s3VersionsPeriodMs(rules, inForce)];
  const restorableMs = restorablePeriodMs(rules, inForce);
  if (inForce.s3Versions === "enabled")
    return rules.trashMs === undefined || trashMs === undefined || trashMs === restorableMs
      ? {}
      : { trashDays: trashMs / dayMs };
  return s3VersionsMs === foreverMs || s3VersionsMs === restorableMs ? {} : { s3VersionsDays: s3VersionsMs / dayMs };
}

export function planJson({ removed, expiresEarlier, ...plan }: ChangePlan): RulesPlanJson {
  const { files, recounted, kept, versions, uploads, remote, plain } = plan;
  return {
    files,
    deleted: removed,
    recounted,
    kept,
    versions,
    uploads,
    remote,
    ...(plain.files + plain.versions > 0 && { plain }),
    ...(expiresEarlier && { expiresEarlier }),
  };
}
