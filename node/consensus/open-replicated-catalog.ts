import { term } from "../base/ids.ts";
import { readMeta } from "../catalog/apply/apply.ts";
import { readLevel } from "../catalog/tables/read-rows.ts";
import { Raft } from "../raft/raft.ts";
import type { RaftOptions } from "../raft/types.ts";
import { readStartState } from "./log/start-state.ts";
import type { ReplicatedCatalogOptions } from "./options.ts";
import { ReplicatedCatalog } from "./replicated-catalog.ts";

/** Opens the replicated catalog on this node's stores; nothing moves before `start`. */
export async function openReplicatedCatalog(options: ReplicatedCatalogOptions): Promise<ReplicatedCatalog> {
  readLevel(options.stores.catalog); // before anything is decided by rules that this build does not know
  const state = await readStartState(options.stores.catalog, options.stores.log);
  const { self: id, settings, clock, random, tuning, observer } = options;
  // In seconds, because a hard-state slot has little room for more digits.
  const termFloor = term(Math.max(0, Math.floor(clock.wallMs() / 1000)));
  const raftOptions: RaftOptions = { id, ...state, ...settings, ...tuning.core, termFloor, random: random.random };
  const core = new Raft(raftOptions);
  const watched = observer?.watch(core, raftOptions, readMeta(options.stores.catalog)) ?? core;
  return new ReplicatedCatalog(options, watched, state.entries);
}
