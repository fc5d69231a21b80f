import { hash } from "node:crypto";
import type { CommandId } from "../base/ids.ts";
import { wasDone } from "../catalog/answers.ts";
import type { FolderCommand } from "../catalog/folders/decide-folders.ts";
import { holdsAt } from "../catalog/level.ts";
import { indexOfCommand } from "../catalog/recent-commands.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import { readLevel } from "../catalog/tables.ts";
import type { Command, CommandOf, Outcome } from "../catalog/types.ts";
import { uuidFrom } from "../catalog/uuid-bytes.ts";
import type { Asker, Replication } from "../consensus/types.ts";
import type { Grant } from "./grant.ts";
import { proposeAs } from "./propose.ts";
import type { RequestCommands } from "./request-commands.ts";
import type { Asked } from "./types.ts";

/** A change of what a client has besides files. */
type Setting = FolderCommand | CommandOf<"replace-rules" | "remove-key">;
export type AskedSetting = Partial<Pick<Asked, "hasLeft" | "commands">>;
export type MemberCommand = Extract<Command, { readonly type: "add-member" | "remove-member" | "drain-member" }>;

/** What became of a request that may be repeated, and the id under which it is ordered next. */
type Commands = Pick<RequestCommands, "former" | "next">;

/** An operator's request for a change of the members. */
export interface AskedOfGroup extends Pick<Asker, "hasLeft"> {
  /** `Idempotency-Key`: with the same one the request counts once. */
  readonly key?: string | undefined;
}

/** The id of the only command of a request, the same wherever it is sent again; undefined without a key. `said`: what makes another request of it. */
export function onlyCommand(key: string | undefined, ...said: readonly unknown[]): CommandId | undefined {
  if (key === undefined) return undefined;
  return uuidFrom(hash("sha256", JSON.stringify([key, ...said]), "buffer")) as CommandId;
}

/** The commands of an operator's change of the members, which no client's grant names. Each refusal has used up one id. */
export function commandsOfMemberChange(key: string, said: readonly unknown[]): Commands {
  let id: CommandId | undefined;
  return {
    former(catalog) {
      if (!holdsAt(readLevel(catalog), "changes of members count once")) return undefined;
      for (let refusals = 0; ; refusals++) {
        id = onlyCommand(key, "member", ...said, refusals);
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
export async function orderOnce(
  replication: Pick<Replication, "catalog" | "propose">,
  command: Setting | MemberCommand,
  { hasLeft, commands }: Pick<Asker, "hasLeft"> & { readonly commands?: Commands | undefined },
  grant: Grant | "operator",
): Promise<Outcome> {
  const former = commands?.former(replication.catalog);
  if (former !== undefined && former.type !== "refused") return former;
  const id = commands?.next();
  const kept = id === undefined ? {} : { keepsAnswer: true as const };
  const order = { ...command, ...kept, asker: { hasLeft, id } };
  return await (grant === "operator" ? replication.propose(order) : proposeAs(grant, replication, order));
}

/** The same where a refusal is an error. */
export async function orderSetting(
  replication: Pick<Replication, "catalog" | "propose">,
  command: Setting,
  asked: AskedSetting,
  grant: Grant,
): Promise<void> {
  const outcome = await orderOnce(replication, command, asked, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
}
