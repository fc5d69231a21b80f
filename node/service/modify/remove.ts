/**
 * Removes a file (a DELETE) by proposing one `remove` command. Holders delete their replicas later, in the background.
 */

import { invariant } from "../../base/invariant.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type FileName, levelOfName } from "../../catalog/model/names.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import { redactEntityTag, removalLimits, requireConditions, requireRemoval } from "../request/permissions.ts";
import { fileNotFound } from "../request/read-record.ts";
import { proposeChange, runChange } from "../request/run-change.ts";
import type { RemoveRequest, RemoveResult } from "../types.ts";

/** @throws {DepositoError} `file-not-found`, `precondition-failed`, `no-quorum` */
export async function remove(
  { replication, clock }: Pick<ServiceOptions, "replication" | "clock">,
  name: FileName,
  { ifMatch, ifNoneMatch, needsNoFile: allowsMissing, imported, ...request }: RemoveRequest,
): Promise<RemoveResult> {
  requireRemoval(request.grant, name);
  const preconditions = { ifMatch, ifNoneMatch };
  requireConditions(request.grant, name, preconditions);
  const context = { ...request, preconditions };
  return await runChange<RemoveResult>(replication, context, {
    replay: () => ({}),
    attempt: async (consistency) => {
      // If the cluster's level does not support this name, no such file exists, and the log would not accept the
      // command.
      if (levelOfName(name) > readLevel(replication.catalog)) throw fileNotFound();
      const { clientId } = request.grant;
      const at = clock.wallMs();
      const command = { type: "remove", clientId, name, preconditions, allowsMissing, imported, at } as const;
      const limits = await removalLimits(replication.catalog, request.grant, name, consistency);
      const outcome = await proposeChange(replication, { ...command, ...limits }, context, consistency);
      if (outcome.type === "refused") throw refusalError(outcome);
      invariant(outcome.type === "done", () => `removing ${name}: ${outcome.type}`);
      return { marker: outcome.marker };
    },
  }).catch((error: unknown) => {
    throw redactEntityTag(request.grant, name, error);
  });
}
