/**
 * The startup step that runs `NodeOptions.prepare`. A sole voter can commit by itself, so it prepares before its ports
 * open, and no client sees the state from before. Any other node may have to wait for a quorum: it opens its ports
 * first, and prepares as soon as it can. Only a change to encryption keeps the ports of any node closed until it is
 * made, so that no file is refused or stays plain meanwhile. No node sends events before it has prepared.
 */

import type { AuditLog } from "../api/observability/audit-log.ts";
import { hasCode } from "../base/errors.ts";
import { sleep, unlessAborted } from "../base/flow/abort.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import { isSoleVoter } from "../raft/configuration.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import type { NodeContext } from "./node-context.ts";
import type { EncryptionSetup } from "./prepare-encryption.ts";

const retryMs = 200;

interface Parts {
  readonly service: Service;
  readonly audit: AuditLog | undefined;
  readonly replicated: ReplicatedCatalog;
  readonly encryption: Pick<EncryptionSetup, "isDue" | "applyFirst" | "watch">;
  /** Starts replication and maintenance. `prepared` resolves if `prepare` succeeds, and never rejects. */
  readonly start: (prepared: Promise<void>) => void;
  /** Settles when the node must restart or exit. */
  readonly exited: Promise<void>;
}

/**
 * Call this before the client-facing ports open, and the returned function afterwards. One of the two calls `start`.
 * @throws what `prepare` throws on a sole voter; `no-quorum` if the node is stopped meanwhile.
 */
export async function prepareService(context: NodeContext, parts: Parts): Promise<() => void> {
  const { prepare, nodeId, stop, resources, fatal, environment, late } = context;
  const { service, audit, replicated, encryption, start, exited } = parts;
  const closed = new AbortController();
  resources.defer(() => closed.abort());
  const signal = AbortSignal.any([stop, closed.signal]);
  const onChange: ChangeListener = (change, isCertain) =>
    audit?.append({ ...change, outcome: isCertain ? "done" : "broken-off" });
  const withRetries = async (step: () => Promise<void>): Promise<void> => {
    while (!signal.aborted) {
      try {
        return await step();
      } catch (error) {
        if (!signal.aborted && !isTemporary(error)) throw error;
        late.waitReason = replicated.readiness().reasons.join("; ") || (error as Error).message;
        await sleep(environment.clock, retryMs, signal);
      }
    }
  };
  const prepared = Promise.withResolvers<void>();
  const prepareWithRetries = () =>
    withRetries(async () => {
      await prepare?.(service, onChange);
      prepared.resolve();
    });
  const waitFor = (work: Promise<void>) => unlessAborted(stop, Promise.race([work, exited]));
  const preparesFirst = prepare !== undefined && isSoleVoter(replicated.raft().configuration, nodeId);
  const { isDue } = encryption;
  const startsFirst = preparesFirst || isDue;
  if (startsFirst) start(prepared.promise);
  if (isDue) await waitFor(withRetries(() => encryption.applyFirst()));
  if (preparesFirst) await waitFor(prepareWithRetries());
  return () => {
    if (!startsFirst) start(prepared.promise);
    encryption.watch(signal);
    if (!preparesFirst) prepareWithRetries().catch(fatal);
  };
}

/** Whether `prepare` is called again after it has thrown `error`. */
export function isTemporary(error: unknown): boolean {
  return hasCode(error, "no-quorum") || hasCode(error, "node-busy");
}
