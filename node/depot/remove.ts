import { invariant } from "../base/invariant.ts";
import { type FileName, levelOfName } from "../catalog/names.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import { removalLimits, requireRemoval } from "./allowed.ts";
import { change, order } from "./change.ts";
import type { DepotOptions } from "./options.ts";
import { fileNotFound } from "./record.ts";
import type { RemovalTerms, Removed } from "./types.ts";

/**
 * Removes a file; its holders delete their replicas afterwards.
 * @throws {DepositoError} `file-not-found`, `precondition-failed`, `no-quorum`
 */
export async function remove(
  { replication, clock }: Pick<DepotOptions, "replication" | "clock">,
  name: FileName,
  { ifMatch, ifNoneMatch, needsNoFile, ...terms }: RemovalTerms,
): Promise<Removed> {
  requireRemoval(terms.grant, name);
  const preconditions = { ifMatch, ifNoneMatch };
  const asked = { ...terms, preconditions };
  return await change<Removed>(replication, asked, {
    repeat: () => ({}),
    act: async (sight) => {
      // A group that cannot have such a name yet does not take it in a command either.
      if (levelOfName(name) > readLevel(replication.catalog)) throw fileNotFound();
      const { clientId } = terms.grant;
      const command = { type: "remove", clientId, name, preconditions, needsNoFile, at: clock.wallMs() } as const;
      const limits = await removalLimits(replication.catalog, terms.grant, name, sight);
      const outcome = await order(replication, { ...command, ...limits }, asked, sight);
      if (outcome.type === "refused") throw refusalError(outcome);
      invariant(outcome.type === "done", () => `removing ${name}: ${outcome.type}`);
      return { marker: outcome.marker };
    },
  });
}
