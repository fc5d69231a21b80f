/**
 * Removes a file (a DELETE) by proposing one `remove` command. Holders delete their replicas later, in the background.
 */

import { invariant } from "../../base/invariant.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type FileName } from "../../catalog/model/names.ts";
import type { ServiceOptions } from "../options.ts";
import { withMaskedTags } from "../request/masked-tags.ts";
import { redactEntityTag, removalLimits, requireConditions, requireRemoval } from "../request/permissions.ts";
import { proposeChange, type ReadConsistency, runChange } from "../request/run-change.ts";
import type { RemoveRequest, RemoveResult } from "../types.ts";

type RemoveOptions = Pick<ServiceOptions, "replication" | "clock" | "clusterKeys">;
type Removal = Omit<RemoveRequest, keyof Preconditions> & {
  readonly name: FileName;
  readonly preconditions: Preconditions;
};

/** @throws {DepositoError} `file-not-found`, `precondition-failed`, `no-quorum` */
export async function remove(
  options: RemoveOptions,
  name: FileName,
  { ifMatch, ifNoneMatch, ...request }: RemoveRequest,
): Promise<RemoveResult> {
  requireRemoval(request.grant, name);
  const preconditions = { ifMatch, ifNoneMatch };
  requireConditions(request.grant, name, preconditions);
  return await withMaskedTags(options, { ...request, name, preconditions }, (removal) =>
    runChange<RemoveResult>(options.replication, removal, {
      replay: () => ({}),
      attempt: (consistency) => attemptRemoval(options, removal, consistency),
    }),
  ).catch((error: unknown) => {
    throw redactEntityTag(request.grant, name, error);
  });
}

async function attemptRemoval(
  { replication, clock, clusterKeys }: RemoveOptions,
  removal: Removal,
  consistency: ReadConsistency,
): Promise<RemoveResult> {
  const { grant, name, preconditions, needsNoFile: allowsMissing, imported } = removal;
  // The files of a batch all resume from the same read barrier.
  if (grant.pacer) await grant.pacer.next();
  const { clientId } = grant;
  const at = clock.wallMs();
  const command = { type: "remove", clientId, name, preconditions, allowsMissing, imported, at } as const;
  const limits = await removalLimits(replication.catalog, clusterKeys, grant, name, consistency);
  const outcome = await proposeChange(replication, { ...command, ...limits }, removal, consistency);
  if (outcome.type === "refused") throw refusalError(outcome);
  invariant(outcome.type === "done", () => `removing ${name}: ${outcome.type}`);
  return { marker: outcome.marker };
}
