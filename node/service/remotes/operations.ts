/** Builds `Service.remotes`. The code that talks to a store is loaded on first use, because most clusters have none. */

import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { ServiceOptions } from "../options.ts";
import { findRemote, summaryOf } from "./find-remote.ts";
import type { RemoteOperations } from "./types.ts";

export function remoteOperations(options: ServiceOptions): RemoteOperations {
  const { replication } = options;
  return {
    names: () => readRemotes(replication.catalog).map(({ id, name, state }) => ({ id, name, state })),
    resolve: (name) => (name.toLowerCase() === "none" ? "none" : findRemote(replication.catalog, name).id),
    async list() {
      await replication.barrier();
      return readRemotes(replication.catalog).map((record) => summaryOf(replication.catalog, record));
    },
    add: async (remote, context = {}) => (await import("./add-remote.ts")).addRemote(options, remote, context),
    set: async (name, change, context = {}) =>
      (await import("./change-remote.ts")).changeRemote(options, name, change, context),
    remove: async (name, request = {}) => (await import("./remove-remote.ts")).removeRemote(options, name, request),
    cancelRemoval: async (name, context = {}) =>
      (await import("./remove-remote.ts")).cancelRemoval(options, name, context),
  };
}
