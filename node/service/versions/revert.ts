/**
 * Reverts one file to a previous version. The content that it replaces becomes a noncurrent version, so a revert loses
 * no data.
 */

import { DepositoError } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { refuseLossyRevert, type WriteTarget, writeTargetOf } from "../../catalog/apply/prechecks.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord, Outcome } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { consequencesOfUndelete } from "../access/links/link-exposure.ts";
import { refuseUndecryptableSource } from "../file-health/undecryptable-source.ts";
import { type Consent, requireConsent } from "../request/consent.ts";
import type { Grant } from "../request/grant.ts";
import { checkCarriedTags, checkNewBucket } from "../request/implied-actions.ts";
import { redactQuotaError, requireAction, requireStorable } from "../request/permissions.ts";
import { proposeChange, runChange } from "../request/run-change.ts";
import type { RequestContext } from "../types.ts";
import { readVersion, type VersionRef } from "./list-versions.ts";
import { type RestoreOptions, restoreByCopy, restoreCommand } from "./restore.ts";
import { type ReturnedBucket, returnBucketOf } from "./saved-buckets.ts";

export interface RevertRequest extends RequestContext, VersionRef {
  /** The name whose history has the version, if it is not `name`. The version is then copied, and also stays there. */
  readonly from?: FileName | undefined;
  /** With `false`, the revert is refused if the name has a file. */
  readonly overwrite?: boolean | undefined;
  readonly consent?: Consent | undefined;
  /** Told if the file's deleted bucket returns with it, and had settings. */
  readonly onBucket?: ((bucket: ReturnedBucket) => void) | undefined;
}

/**
 * @throws {DepositoError} `file-not-found` if the requested version is not retained; `precondition-failed` if the
 * current version would not be retained, or may not be replaced; `forbidden`, `not-enough-space`, `no-quorum`
 */
export async function revert(options: RestoreOptions, { confirm, ...request }: RevertRequest): Promise<FileRecord> {
  const { replication } = options;
  const { grant, name, isAborted, onAbort, idempotency } = request;
  requireAction(grant, "put", name);
  await confirm?.();
  await checkNewBucket(options, grant, name);
  const needsFreeName = request.overwrite === false;
  const preconditions: Preconditions = { ifMatch: undefined, ifNoneMatch: needsFreeName ? { type: "any" } : undefined };
  const changeContext = { grant, isAborted, onAbort, idempotency, preconditions };
  return await runChange<FileRecord>(replication, changeContext, {
    replay: (stored) => (stored.type === "done" ? undefined : { ...stored.record, name }),
    async attempt(consistency) {
      const source = readVersion(replication.catalog, grant, { name: request.from ?? name, version: request.version });
      if (source.name === name) return source;
      if (needsFreeName && readFile(replication.catalog, grant.clientId, name) !== undefined)
        throw new DepositoError("precondition-failed", "another file has this name now: move that file away first");
      const seen = needsFreeName ? replication.applied : undefined;
      requireStorable(grant, name, source.attributes);
      checkCarriedTags(grant, source, name);
      const loss = checkRevertLoss(options, grant, name, source);
      if (loss?.type === "refused") throw refusalError(loss);
      if (needsFreeName) requireConsent(request.consent, await consequencesOfUndelete(options, grant, name));
      for (const bucket of await returnBucketOf(options, { grant, isDryRun: false }, name)) request.onBucket?.(bucket);
      const command = restoreCommand(options, source, { grant, name, seen });
      if (command === undefined) return await restoreByCopy(options, source, { ...changeContext, name });
      const outcome = await proposeChange(replication, command, changeContext, consistency);
      if (outcome.type === "refused") throw redactQuotaError(grant, refusalError(outcome));
      invariant(outcome.type === "edited", () => `restoring ${name}: ${outcome.type}`);
      return outcome.record;
    },
  });
}

/**
 * Returns a refusal if reverting this name to `source` would lose its current content. That includes replacing a file
 * with a version whose key is missing, because the last readable copy would then expire from the history.
 */
export function checkRevertLoss(
  options: RestoreOptions,
  grant: Grant,
  name: FileName,
  source: FileRecord | undefined,
): Outcome | undefined {
  const target = revertTargetOf(options, grant, name);
  return refuseUndecryptableSource(options, source, target.current) ?? refuseLossyRevert(target);
}

/** The name as the catalog would see it in a revert now. */
export function revertTargetOf({ replication, clock }: RestoreOptions, grant: Grant, name: FileName): WriteTarget {
  const context = { index: replication.applied, actor: grant.actorFor(name) };
  const command = { clientId: grant.clientId, at: clock.wallMs(), isRevert: true } as const;
  return writeTargetOf(replication.catalog, context, command, name);
}
