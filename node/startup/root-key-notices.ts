/** Finds the key of a member notice that comes from a cluster whose secret this node does not have. */

import type { AccessKey, KeyId } from "../catalog/tables/access-keys.ts";
import { keyIdOfNotice, noticeKeyOfRoot } from "../peers/invitations/member-notice.ts";
import type { PresharedKey } from "../peers/transport/encryption.ts";
import { slowHash } from "../service/access/chosen-secrets.ts";
import type { NodeContext } from "./node-context.ts";

/** Each notice is a guess at the root password, and may cost a slow hash. */
const minIntervalMs = 1000;
/** A caller with the right key has proved it by then. */
const warnAfterMs = 5000;
const warnIntervalMs = 600_000;

const unprovenWarning =
  "the nodes of another cluster keep calling this server as one of their own, but this is a new, separate store. If " +
  'the machine has lost its disk or its mount, stop the server, and see "A machine comes back changed" in docs/how-to/recovery.md';

export class RootKeyNotices {
  readonly #context: NodeContext;
  readonly #storedKey: () => AccessKey | undefined;
  #prepared: PresharedKey | undefined;
  #nextAttemptMs = Number.NEGATIVE_INFINITY;
  #nextWarningMs: number | undefined;

  /** `storedKey` returns this store's root key. A restored store shares it with its original. */
  constructor(context: NodeContext, storedKey: () => AccessKey | undefined) {
    this.#context = context;
    this.#storedKey = storedKey;
  }

  /** TLS cannot wait for a slow hash, so one attempt starts the hash and the next may use it, once. */
  find(identity: string): PresharedKey | undefined {
    const { environment, logger, fatal } = this.#context;
    const keyId = keyIdOfNotice(identity);
    if (keyId === undefined) return undefined;
    const nowMs = environment.clock.monotonicMs();
    this.#nextWarningMs ??= nowMs + warnAfterMs;
    if (nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + warnIntervalMs;
      logger.warn(unprovenWarning);
    }
    const prepared = this.#prepared;
    if (prepared?.identity === identity) {
      this.#prepared = undefined;
      return prepared;
    }
    if (nowMs >= this.#nextAttemptMs) this.#prepare(keyId).catch(fatal);
    return undefined;
  }

  async #prepare(keyId: KeyId): Promise<void> {
    const { succession, environment } = this.#context;
    const [stored, secret] = [this.#storedKey(), succession?.rootSecret];
    this.#nextAttemptMs = Number.POSITIVE_INFINITY;
    if (stored?.keyId === keyId) this.#prepared = noticeKeyOfRoot(stored);
    else if (secret !== undefined)
      this.#prepared = noticeKeyOfRoot({ keyId, secretHash: await slowHash(keyId, secret) });
    this.#nextAttemptMs = environment.clock.monotonicMs() + minIntervalMs;
  }
}
