import { hash } from "node:crypto";
import type { CommandId } from "../../base/ids.ts";
import type { FolderCommand } from "../../catalog/apply/decide-folders.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import type { Command, CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { wasDone } from "../../catalog/journal/stored-responses.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { Replication, Requester } from "../../consensus/types.ts";
import type { RequestContext } from "../types.ts";
import type { Grant } from "./grant.ts";
import type { RequestIdempotency } from "./idempotency.ts";
import { proposeAs } from "./propose.ts";

/** A change of what a client has besides files. */
type SettingCommand = FolderCommand | CommandOf<"replace-rules" | "remove-key">;
export type SettingContext = Partial<Pick<RequestContext, "isAborted" | "idempotency">>;
export type MemberCommand = Extract<Command, { readonly type: "add-member" | "remove-member" | "drain-member" }>;

/** What became of a request that may be repeated, and the id under which it is ordered next. */
type Idempotency = Pick<RequestIdempotency, "storedResponse" | "next">;

/** An operator's request for a change of the members. */
export interface MembershipContext extends Pick<Requester, "isAborted"> {
  /** `Idempotency-Key`: with the same one the request counts once. */
  readonly key?: string | undefined;
}

/** The id of the only command of a request, the same wherever it is sent again; undefined without a key. `fingerprint`: what makes another request of it. */
export function commandIdFor(key: string | undefined, ...fingerprint: readonly unknown[]): CommandId | undefined {
  if (key === undefined) return undefined;
  return uuidFrom(hash("sha256", JSON.stringify([key, ...fingerprint]), "buffer")) as CommandId;
}

/** The commands of an operator's change of the members, which no client's grant names. Each refusal has used up one id. */
export function memberChangeIdempotency(key: string, fingerprint: readonly unknown[]): Idempotency {
  let id: CommandId | undefined;
  return {
    storedResponse(catalog) {
      if (!hasFeature(readLevel(catalog), "idempotentMemberChanges")) return undefined;
      for (let refusals = 0; ; refusals++) {
        id = commandIdFor(key, "member", ...fingerprint, refusals);
        const index = id && indexOfCommand(catalog, id);
        if (index === undefined) return undefined;
        if (wasDone(catalog, index)) return { type: "done" };
      }
    },
    next: () => id,
  };
}

/**
 * Orders it. Where the request may be repeated it counts once, whatever other requests have set since; one that was refused is decided
 * anew. Call it behind the read barrier. @throws {DepositoError} `precondition-failed`: its key came with something else before
 */
export async function proposeOnce(
  replication: Pick<Replication, "catalog" | "propose">,
  command: SettingCommand | MemberCommand,
  { isAborted, idempotency }: Pick<Requester, "isAborted"> & { readonly idempotency?: Idempotency | undefined },
  grant: Grant | "operator",
): Promise<Outcome> {
  const storedResponse = idempotency?.storedResponse(replication.catalog);
  if (storedResponse !== undefined && storedResponse.type !== "refused") return storedResponse;
  const id = idempotency?.next();
  const storeFlag = id === undefined ? {} : { storesResponse: true as const };
  const proposal = { ...command, ...storeFlag, requester: { isAborted, id } };
  return await (grant === "operator" ? replication.propose(proposal) : proposeAs(grant, replication, proposal));
}

/** The same where a refusal is an error. */
export async function proposeSetting(
  replication: Pick<Replication, "catalog" | "propose">,
  command: SettingCommand,
  context: SettingContext,
  grant: Grant,
): Promise<void> {
  const outcome = await proposeOnce(replication, command, context, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
}
