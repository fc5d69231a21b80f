/** Asks a peer for its part of an answer about the whole cluster, which a node that hangs must not hold up. */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import type { ServiceOptions } from "../options.ts";

/** Well below the ten seconds for which Prometheus waits for a scrape, and nodes for a listener's next poll. */
const deadlineMs = 2000;

/** Undefined if the node is down, is late, or is still starting. */
export async function askPeer<Answer>(
  { gossip, clock }: Pick<ServiceOptions, "gossip" | "clock">,
  node: NodeId,
  call: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer | undefined> {
  if (gossip.isSilent(node)) return undefined;
  const deadline = new AbortController();
  const cancel = clock.after(deadlineMs, () =>
    deadline.abort(new DepositoError("peer-unreachable", `node ${node} did not respond in time`)),
  );
  // The call heeds the signal only once it has a connection.
  return await unlessAborted(deadline.signal, call(deadline.signal))
    .catch((error: unknown) => void asExpectedError(error))
    .finally(cancel);
}
