import { invariant } from "../../base/invariant.ts";
import { arrivalAt, refuseLoss } from "../../catalog/arrival.ts";
import { hasStoredModel } from "../../catalog/level.ts";
import type { FileName } from "../../catalog/names.ts";
import { refusalError } from "../../catalog/refusal-error.ts";
import { readLevel } from "../../catalog/tables.ts";
import type { FileRecord, Outcome, Preconditions } from "../../catalog/types.ts";
import { requireWrite, withoutCounts } from "../allowed.ts";
import { change, order } from "../change.ts";
import { actorOf, type Grant } from "../grant.ts";
import type { Asked } from "../types.ts";
import { readVersion, type VersionPlace } from "./list.ts";
import { type RestoreOptions, restoreByCopy, restoreCommand } from "./restore.ts";

export interface RevertRequest extends Asked, VersionPlace {}

const preconditions: Preconditions = { ifMatch: undefined, ifNoneMatch: undefined };

/**
 * Gives a name a content again that it had before. What it has now becomes a noncurrent version.
 * @throws {DepositoError} `file-not-found`: that version is not kept any more; `precondition-failed`: the current one would not
 *   be kept; `forbidden`, `not-enough-space`, `no-quorum`
 */
export async function revert(options: RestoreOptions, { confirm, ...request }: RevertRequest): Promise<FileRecord> {
  const { replication } = options;
  const { grant, name, hasLeft, whenLeft, commands } = request;
  requireWrite(grant, name);
  await confirm?.();
  const asked = { grant, hasLeft, whenLeft, commands, preconditions };
  return await change<FileRecord>(replication, asked, {
    repeat: (former) => (former.type === "done" ? undefined : { ...former.record, name }),
    async act(sight) {
      const source = readVersion(replication.catalog, grant, request);
      if (source.name === name) return source;
      const loss = lossByRevert(options, grant, name);
      if (loss?.type === "refused") throw refusalError(loss);
      const command = restoreCommand(options, source, { name });
      if (command === undefined) return await restoreByCopy(options, source, { ...asked, name });
      const outcome = await order(replication, command, asked, sight);
      if (outcome.type === "refused") throw withoutCounts(grant, refusalError(outcome));
      invariant(outcome.type === "edited", () => `restoring ${name}: ${outcome.type}`);
      return outcome.record;
    },
  });
}

/** What the log would refuse a revert of this name with, because its current bytes would not be kept. */
export function lossByRevert(
  { replication, clock }: RestoreOptions,
  grant: Grant,
  name: FileName,
): Outcome | undefined {
  // Level 3 cannot keep a version `null` under an id of its own.
  const isRevert = hasStoredModel(readLevel(replication.catalog)) || undefined;
  const context = { index: replication.applied, actor: actorOf(grant) };
  const command = { clientId: grant.clientId, at: clock.wallMs(), isRevert } as const;
  return refuseLoss(arrivalAt(replication.catalog, context, command, name));
}
