/** Changes the attributes (such as tags, retention or legal hold) of one version, addressed by its S3 version id. */

import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { recordTag } from "../../catalog/model/preconditions.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import type { VersionId } from "../../catalog/versions/s3-version-id.ts";
import { mayBypassGovernance, requireAction, requireAttributes } from "../request/permissions.ts";
import { proposeAs } from "../request/propose.ts";
import { requireRetagging } from "../request/retagging.ts";
import type { RequestContext } from "../types.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { findS3Entry } from "./s3-find.ts";

export interface VersionEdit extends Pick<RequestContext, "grant" | "isAborted" | "idempotency"> {
  readonly name: FileName;
  readonly id: VersionId;
  /** Omitted attributes are unchanged. */
  readonly attributes: FileAttributes;
  /** Shortens a retention in `governance` mode. Ignored unless the key may bypass it. */
  readonly bypassesGovernance?: true | undefined;
  /** Checks the version before the edit, and throws to reject it. */
  readonly expect?: ((record: FileRecord) => void) | undefined;
}

/** Limits the retries when concurrent requests keep changing the file. */
const maxAttempts = 32;

/**
 * Edits a current or noncurrent version. Returns undefined if no version has this id.
 * @throws {DepositoError} `forbidden`, `no-quorum`
 */
export async function editVersion(
  options: VersionOptions,
  { grant, isAborted, idempotency, name, id, expect, ...changes }: VersionEdit,
): Promise<FileRecord | undefined> {
  const { replication, clock } = options;
  const { clientId } = grant;
  const { retention, isHeld, ...others } = changes.attributes;
  const isLockOnly = (retention ?? isHeld) !== undefined && Object.keys(others).length === 0;
  requireAction(grant, isLockOnly ? "lock" : "put", name);
  requireAttributes(grant, isLockOnly ? "lock" : "put", name, changes.attributes);
  const bypassesGovernance = mayBypassGovernance(grant, name) ? changes.bypassesGovernance : undefined;
  const stored = idempotency?.storedResponse(replication.catalog);
  if (stored?.type === "edited") return stored.record;
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    const entry = await findS3Entry(historySourceOf(options), { clientId, name }, id);
    if (entry?.type !== "version") return undefined;
    const { record } = entry;
    expect?.(record);
    requireRetagging(replication.catalog, grant, record, changes.attributes);
    const command = idempotency?.next();
    const outcome = await proposeAs(grant, replication, {
      type: "edit",
      clientId,
      // A noncurrent version has its own hidden name. The precondition detects a record that changed after the lookup.
      name: record.name,
      preconditions: { ifMatch: { type: "tags", tags: [recordTag(record.version)] }, ifNoneMatch: undefined },
      replicas: undefined,
      contentType: undefined,
      ranking: [],
      at: clock.wallMs(),
      ...changes,
      bypassesGovernance,
      ...(command === undefined ? {} : { storesResponse: true }),
      requester: { isAborted, id: command },
    });
    if (outcome.type === "edited") return outcome.record;
    const refusal = outcome.type === "refused" ? outcome : undefined;
    if (refusal !== undefined && refusal.code !== "precondition-failed" && refusal.code !== "file-not-found")
      throw refusalError(refusal);
  }
  throw new DepositoError("no-quorum", "concurrent requests keep changing this file; retry the request");
}
