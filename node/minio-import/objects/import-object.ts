/**
 * Stores the versions of one key, oldest first. The catalog is the only record of the progress: a version that it has is
 * done, and one that it lacks although it has a newer one was left out.
 */

import { hash } from "node:crypto";
import { hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { VersionId } from "../../catalog/versions/s3-version-id.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { Service } from "../../service/service.ts";
import type { StoredObject, StoredVersion } from "../format/types.ts";
import { type Problem, type ProblemKind, type ReportProblem, UnreadableError } from "../problems.ts";
import { type ObjectLimits, type PlannedVersion, planObject, problemOf } from "./check-object.ts";

export interface ImportContext {
  readonly service: Service;
  readonly grant: Grant;
  readonly skips: ReadonlySet<ProblemKind>;
  readonly limits: ObjectLimits;
  readonly report: ReportProblem;
  /** Told of bytes as they are read, and of the size of each version that an earlier attempt has stored. */
  readonly onBytes: (count: number) => void;
  readonly onVersion?: () => void;
  readonly signal: AbortSignal;
}

type Cause = Omit<Problem, "subject">;

const unconditional = { ifMatch: undefined, ifNoneMatch: undefined } as const;

/**
 * Reports every version or attribute that it leaves out, also on a later attempt, and stops at one whose kind is
 * not in `skips`. The key's bucket must exist, with its versioning state. Call it again after an error.
 */
export async function importObject(context: ImportContext, object: StoredObject): Promise<void> {
  const { skips, limits, report } = context;
  const { bucket, key, versions } = object;
  const name = `${bucket}/${key}` as FileName;
  const plans = planObject(object, limits);
  const standIn = versions.length > 1 ? standInFor(name, versions.at(-1) as StoredVersion) : undefined;
  const stored = await Promise.all([...plans, standIn].map((plan) => isStored(context, plan)));
  const newestStored = stored.lastIndexOf(true);
  const goesOnAfter = (problem: Problem): boolean => {
    report(problem);
    return skips.has(problem.kind);
  };
  let [hasAny, hasNewest] = [false, false];
  for (const [at, version] of versions.entries()) {
    const plan = plans[at] as PlannedVersion | Problem;
    if (!("kind" in plan) && plan.losses.map(goesOnAfter).includes(false)) return;
    let cause: Cause | undefined;
    if ("kind" in plan) cause = plan;
    else if (stored[at] === true) context.onBytes(version.sizeBytes);
    else if (at < newestStored) cause = { kind: "damaged", reason: "an earlier attempt could not read it" };
    else cause = await store(context, plan, version);
    context.onVersion?.();
    hasNewest = cause === undefined;
    hasAny ||= hasNewest;
    if (cause !== undefined && !goesOnAfter(problemOf(object, version, cause))) return;
  }
  if (standIn !== undefined && hasAny && !hasNewest) await store(context, standIn, versions.at(-1) as StoredVersion);
}

/**
 * The delete marker that takes the place of a newest version which is left out. Without it an older version would become
 * current, and perhaps public. Every attempt derives the same id.
 */
function standInFor(name: FileName, { modifiedAtMs }: StoredVersion): PlannedVersion {
  const id = uuidFrom(hash("sha256", name, "buffer")) as BlobId;
  return { name, imported: { id, at: Math.max(modifiedAtMs, 0) }, metadata: undefined, losses: [] };
}

async function isStored(context: ImportContext, plan: PlannedVersion | Problem | undefined): Promise<boolean> {
  if (plan === undefined || "kind" in plan) return false;
  const { id } = plan.imported;
  const versionId: VersionId = id === "null" ? { type: "null" } : { type: "version", blobId: id };
  return (await context.service.versions.s3.find(context.grant, plan.name, versionId)) !== undefined;
}

function causeOf(error: unknown): Cause {
  if (!(error instanceof UnreadableError)) throw error;
  return { kind: error.kind, reason: error.message };
}

/** Returns why the bytes could not be read, if so. */
async function store(
  context: ImportContext,
  { name, imported, metadata }: PlannedVersion,
  version: StoredVersion,
): Promise<Cause | undefined> {
  const { service, grant, signal } = context;
  signal.throwIfAborted();
  const request = { grant, isAborted: () => signal.aborted };
  try {
    if (metadata === undefined)
      await service.remove(name, { ...request, ...unconditional, imported, needsNoFile: true });
    else
      await service.deposit({
        ...request,
        name,
        metadata,
        encryption: version.encryption && { kind: version.encryption.kind, key: service.clusterKeys.current() },
        body: bodyOf(context, version),
        declaredBytes: version.sizeBytes,
        declaredSha256: undefined,
        preconditions: unconditional,
        version: { isNew: true, imported },
        expectsContinue: false,
        sendContinue: () => undefined,
      });
  } catch (error) {
    // The entry exists, for example because the command of an attempt that timed out was applied after all.
    if (!hasCode(error, "precondition-failed")) return causeOf(error);
  }
  return undefined;
}

async function* bodyOf({ onBytes, signal }: ImportContext, version: StoredVersion): AsyncGenerator<Uint8Array> {
  for await (const chunk of version.read()) {
    signal.throwIfAborted();
    onBytes(chunk.length);
    yield chunk;
  }
}
