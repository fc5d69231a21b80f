/** Warns about mirrors after a command has narrowed what a user may list. */

import { z } from "zod";
import { actions, narrowedUsers, type UserRights } from "../../client/base/rights.ts";
import { collect, pagesOf } from "../../client/connection/paging.ts";
import { englishUsers } from "../texts/users.ts";
import { readAdmin } from "./admin-call.ts";
import { type Call, McError } from "./command.ts";

export const rights = z.array(z.object({ prefix: z.string(), actions: z.array(z.enum(actions)) }));
const page = z.object({
  users: z.array(z.object({ name: z.string(), effectiveRights: rights })),
  next: z.string().nullable(),
});

export async function warnIfNarrowed(call: Call, change: () => Promise<unknown>): Promise<void> {
  const before = await readRights(call);
  await change();
  if (before.length === 0) return;
  for (const { user, folder } of narrowedUsers(before, await readRights(call)))
    call.warn(englishUsers.narrowed(user, folder || "/"));
}

/** Empty if the server lacks the call or refuses it, because a warning must not stop the change. */
async function readRights(call: Call): Promise<readonly UserRights[]> {
  const read = (after = "") => readAdmin(call, "deposito-user-rights", { query: { after } }, page);
  const pages = await collect(pagesOf(read)).catch((error: unknown) => {
    if (error instanceof McError) return [];
    throw error;
  });
  return pages.flatMap(({ users }) => users);
}
