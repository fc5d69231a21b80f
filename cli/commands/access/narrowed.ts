/** Warns when a change leaves users with a part of a folder, because their mirrors would delete the rest. */

import { narrowedUsers } from "../../../client/base/rights.ts";
import type { Session } from "../../session.ts";

/** Makes the change, and compares every user's rights before and after it. */
export async function warnOfNarrowed(session: Session, change: () => Promise<unknown>): Promise<void> {
  const { output, signal } = session;
  const client = session.client();
  const before = await client.users({ signal });
  await change();
  for (const { user, folder } of narrowedUsers(before, await client.users({ signal })))
    output.warning({ warning: "narrowed", user, folder }, output.texts.users.narrowed(user, folder || "/"));
}
