import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { recordTag } from "../../catalog/model/preconditions.ts";
import type { FileAttributes, FileRecord } from "../../catalog/model/types.ts";
import { requireWrite } from "../request/permissions.ts";
import { proposeAs } from "../request/propose.ts";
import type { RequestContext } from "../types.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { findS3Entry } from "./s3-find.ts";
import type { VersionId } from "./s3-version-id.ts";

export interface VersionEdit extends Pick<RequestContext, "grant" | "isAborted" | "idempotency"> {
  readonly name: FileName;
  readonly id: VersionId;
  /** What is left out stays. */
  readonly attributes: FileAttributes;
  /** Who asks may shorten a retention of the mode `governance`. */
  readonly bypassesGovernance?: true | undefined;
  /** Throws where the version is not as it should be. */
  readonly expect?: ((record: FileRecord) => void) | undefined;
}

/** Other requests change the file meanwhile, each time. */
const maxAttempts = 32;

/**
 * Changes the attributes of a version, current or not. Undefined: there is none of this id.
 * @throws {DepositoError} `forbidden`, `no-quorum`
 */
export async function editVersion(
  options: VersionOptions,
  { grant, isAborted, idempotency, name, id, expect, ...changes }: VersionEdit,
): Promise<FileRecord | undefined> {
  const { replication, clock } = options;
  const { clientId } = grant;
  requireWrite(grant, name);
  const stored = idempotency?.storedResponse(replication.catalog);
  if (stored?.type === "edited") return stored.record;
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    const entry = await findS3Entry(historySourceOf(options), { clientId, name }, id);
    if (entry?.type !== "version") return undefined;
    const { record } = entry;
    expect?.(record);
    const command = idempotency?.next();
    const outcome = await proposeAs(grant, replication, {
      type: "edit",
      clientId,
      // A former version has a name of its own; the file may be another one by now.
      name: record.name,
      preconditions: { ifMatch: { type: "tags", tags: [recordTag(record.version)] }, ifNoneMatch: undefined },
      replicas: undefined,
      contentType: undefined,
      ranking: [],
      at: clock.wallMs(),
      ...changes,
      ...(command === undefined ? {} : { storesResponse: true }),
      requester: { isAborted, id: command },
    });
    if (outcome.type === "edited") return outcome.record;
    const refusal = outcome.type === "refused" ? outcome : undefined;
    if (refusal !== undefined && refusal.code !== "precondition-failed" && refusal.code !== "file-not-found")
      throw refusalError(refusal);
  }
  throw new DepositoError("no-quorum", "other requests change this file all the time: ask again");
}
