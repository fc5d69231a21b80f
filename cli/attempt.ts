/** Runs requests that only add to a command's result, and that depend on a remote, which may be away or hang. */

import type { Session } from "./session.ts";

const patienceMs = 5000;

/** Gives up after `patienceMs`, and returns the error if there is one. @throws only if the user interrupts */
export async function attempt(
  session: Session,
  work: (options: { readonly signal: AbortSignal; readonly retry: false }) => Promise<void>,
): Promise<unknown> {
  try {
    await work({ signal: AbortSignal.any([session.signal, AbortSignal.timeout(patienceMs)]), retry: false });
    return undefined;
  } catch (error) {
    if (session.signal.aborted) throw error;
    return error;
  }
}
