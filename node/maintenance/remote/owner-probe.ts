/**
 * The leader's regular check of a store's owner. It advances the mark, keeps the reported state fresh, and makes the
 * proof that deleting needs (`../remote-ownership.ts`).
 */

import type { RemoteId } from "../../catalog/model/remote-types.ts";
import { lacksProof, noteProof, openProbed } from "../remote-ownership.ts";
import type { RemoteContext } from "./context.ts";

export class OwnerProbe {
  readonly #context: RemoteContext;
  readonly #id: RemoteId;
  /** The latest checks, if they all succeeded in one term: when the first ended and the last began. */
  #run: { readonly term: number; readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(context: RemoteContext, id: RemoteId = context.id) {
    this.#context = context;
    this.#id = id;
  }

  /** @throws {DepositoError} like `openOwned` */
  async checkIfDue(): Promise<void> {
    const context = this.#context;
    const id = this.#id;
    const { options, clock, tuning, signal } = context;
    const { term } = options.replication.raft();
    const run = this.#run?.term === term ? this.#run : undefined;
    const lastMs = clock.monotonicMs();
    const hasWaited = run !== undefined && lastMs - run.firstMs >= tuning.objectionMs && lacksProof(options, id);
    if (run !== undefined && !hasWaited && lastMs - run.lastMs < tuning.probeEveryMs) return;
    // A failure starts the wait again: a copy may not have reached the remote either.
    this.#run = undefined;
    // Once the election is applied, the check writes a mark that no copy has.
    if (run === undefined) await context.barrier();
    await openProbed(options, id, signal);
    if (hasWaited) await noteProof(options, id, term, signal);
    this.#run = { term, firstMs: run?.firstMs ?? clock.monotonicMs(), lastMs };
  }
}
