/**
 * Proposes idempotent changes that consist of one command and involve no file: folder settings, keys and users,
 * and membership changes. Changes to files use `run-change.ts` instead.
 */

import { hash } from "node:crypto";
import type { CommandId } from "../../base/ids.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import type { CommandOf, FolderCommand } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { UserCommand } from "../../catalog/commands/user-commands.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import { wasDone } from "../../catalog/journal/stored-responses.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import type { Replication, Requester } from "../../consensus/types.ts";
import type { RequestContext } from "../types.ts";
import type { Consent } from "./consent.ts";
import type { Grant } from "./grant.ts";
import type { RequestIdempotency } from "./idempotency.ts";
import { proposeAs } from "./propose.ts";

/** A change to a client's settings or keys. */
type SettingCommand = FolderCommand | UserCommand | CommandOf<"replace-rules" | "add-key" | "remove-key">;
export type SettingContext = Partial<Pick<RequestContext, "isAborted" | "idempotency">>;
export type MemberCommand = CommandOf<"add-member" | "remove-member" | "drain-member" | "set-member">;
export type RemoteAdminCommand = CommandOf<"add-remote" | "set-remote" | "forget-remote" | "add-mirror" | "set-mirror">;

/** Provides the stored response of a retried request, and the id for its next command. */
type Idempotency = Pick<RequestIdempotency, "storedResponse" | "next">;

/** The context of an operator's membership change. */
export interface MembershipContext extends Pick<Requester, "isAborted"> {
  /** `Idempotency-Key`: requests with the same key take effect only once. */
  readonly key?: string | undefined;
  /** Set if the node to be added has asked for it, and no operator is watching it start. */
  readonly isOwnRequest?: boolean;
  /** The operator is root or an administrator, and has not sent the admin token. */
  readonly isByPassword?: boolean;
  readonly consent?: Consent;
}

/**
 * The id for a request that has a single command, identical on every node. Undefined without a key. `fingerprint` holds
 * the values that distinguish the request from others with the same key.
 */
export function commandIdFor(key: string | undefined, ...fingerprint: readonly unknown[]): CommandId | undefined {
  if (key === undefined) return undefined;
  return uuidFrom(hash("sha256", JSON.stringify([key, ...fingerprint]), "buffer")) as CommandId;
}

/** The idempotency of an operator's membership change, which has no grant. Each refused attempt uses up one id. */
export function memberChangeIdempotency(key: string, fingerprint: readonly unknown[]): Idempotency {
  let id: CommandId | undefined;
  return {
    storedResponse(catalog) {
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
 * Proposes the command, unless an earlier attempt of the request has succeeded. A retry therefore never undoes later
 * changes. A refused request is decided again. Call it after the read barrier.
 * @throws {DepositoError} `precondition-failed`: the idempotency key was used for a different request
 */
export async function proposeOnce(
  replication: Pick<Replication, "catalog" | "propose">,
  command: SettingCommand | MemberCommand | RemoteAdminCommand | CommandOf<"set-cluster-keys" | "set-store">,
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

/** Like `proposeOnce`, but throws a refusal as an error. */
export async function proposeSetting(
  replication: Pick<Replication, "catalog" | "propose">,
  command: SettingCommand,
  context: SettingContext,
  grant: Grant,
): Promise<void> {
  const outcome = await proposeOnce(replication, command, context, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
}
