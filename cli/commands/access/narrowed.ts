/** Warns when a change leaves users with a part of a folder, because their mirrors would delete the rest. */

import { narrowedUsers } from "../../../client/base/rights.ts";
import { DepositoProblem, type User } from "../../../client/index.ts";
import { readAll, userList } from "../../../client/operations/lists.ts";
import type { Session } from "../../session.ts";

/** Whose rights a change can reach: these users, and the members that these groups have before it. */
type Affected = "all" | { readonly users: readonly string[]; readonly groups: readonly string[] };

/** Above this number of users, reading the whole list is quicker than a request for each. */
const maxRequests = 100;

/** Makes the change, and compares the rights of the affected users before and after it. */
export async function warnOfNarrowed(
  session: Session,
  affected: Affected,
  change: () => Promise<unknown>,
): Promise<void> {
  const { output } = session;
  const before = await readUsers(session, affected);
  await change();
  const after = await readUsers(session, { users: before.map(({ name }) => name), groups: [] });
  for (const { user, folder } of narrowedUsers(before, after))
    output.warning({ warning: "narrowed", user, folder }, output.texts.users.narrowed(user, folder || "/"));
}

async function readUsers(session: Session, affected: Affected): Promise<readonly User[]> {
  const { signal } = session;
  const client = session.client();
  if (affected === "all" || affected.users.length > maxRequests) return await readAll(userList(client), { signal });
  const found = await Promise.all([
    ...affected.groups.map((group) => readAll(userList(client, group), { signal }).catch(noneIfMissing)),
    ...affected.users.map((name) => client.user(name, { signal }).then((user) => [user], noneIfMissing)),
  ]);
  return [...new Map(found.flat().map((user) => [user.name, user])).values()];
}

/** The change itself reports a wrong name. */
function noneIfMissing(error: unknown): readonly User[] {
  if (error instanceof DepositoProblem && ["key-not-found", "invalid-name"].includes(error.slug)) return [];
  throw error;
}
