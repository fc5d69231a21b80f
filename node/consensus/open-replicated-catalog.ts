/**
 * Startup of the consensus layer: reads the Raft state from this node's stores, creates the Raft core, and builds the
 * `ReplicatedCatalog` around it.
 */

import { term } from "../base/ids.ts";
import { readMeta } from "../catalog/apply/apply.ts";
import { readLevel } from "../catalog/tables/read-rows.ts";
import { Raft } from "../raft/raft.ts";
import type { RaftOptions } from "../raft/types.ts";
import { readStartState } from "./log/start-state.ts";
import type { ReplicatedCatalogOptions } from "./options.ts";
import { ReplicatedCatalog } from "./replicated-catalog.ts";

/** The returned catalog is inactive until `start` is called. */
export async function openReplicatedCatalog(options: ReplicatedCatalogOptions): Promise<ReplicatedCatalog> {
  readLevel(options.stores.catalog); // throws on a level that this build does not support, before anything is applied
  const state = await readStartState(options.stores.catalog, options.stores.log);
  const { self: id, settings, clock, random, tuning, observer } = options;
  // In seconds, because a hard-state slot has little space for more digits.
  const termFloor = term(Math.max(0, Math.floor(clock.wallMs() / 1000)));
  const raftOptions: RaftOptions = { id, ...state, ...settings, ...tuning.core, termFloor, random: random.random };
  const core = new Raft(raftOptions);
  const watched = observer?.watch(core, raftOptions, readMeta(options.stores.catalog)) ?? core;
  return new ReplicatedCatalog(options, watched, state.entries);
}
