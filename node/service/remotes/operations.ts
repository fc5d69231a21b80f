/** Builds `Service.remotes`. The code that talks to a store is loaded on first use, because most clusters have none. */

import { DepositoError } from "../../base/errors.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { BackupOptions } from "../../maintenance/remote-backup/write-backup.ts";
import type { ServiceOptions } from "../options.ts";
import { findRemote, findStore, listStores, summaryOf } from "./find-remote.ts";
import { requireTokenIfProtected } from "./protection.ts";
import type { RemoteOperations, StoreContext } from "./types.ts";

export function remoteOperations(options: ServiceOptions & BackupOptions): RemoteOperations {
  const { replication } = options;
  const operationsOn = (scope: StoreContext): Pick<RemoteOperations, "list" | "set" | "remove" | "cancel"> => ({
    async list() {
      await replication.barrier();
      // The routes for mirrors list only mirrors. The routes for remotes list none, because programs expect none there.
      const stores = listStores(replication.catalog, scope).filter(({ mirror }) => scope.onlyMirrors ?? !mirror);
      return stores.map((store) => summaryOf(replication.catalog, store));
    },
    set: async (name, change, context) =>
      (await import("./change-remote.ts")).changeRemote(options, name, change, { ...context, ...scope }),
    remove: async (name, request) =>
      (await import("./remove-remote.ts")).removeRemote(options, name, { ...request, ...scope }),
    cancel: async (name, context) =>
      (await import("./remove-remote.ts")).cancelChange(options, name, { ...context, ...scope }),
  });
  return {
    ...operationsOn({}),
    names: () =>
      readRemotes(replication.catalog)
        .filter(({ isBackup }) => !isBackup)
        .map(({ id, name, state }) => ({ id, name, state })),
    resolve: (name) => (name.toLowerCase() === "none" ? "none" : findRemote(replication.catalog, name).id),
    async allowInvitation(context) {
      await replication.barrier();
      requireTokenIfProtected(options, context, "inviting a machine");
    },
    mirrors: {
      ...operationsOn({ onlyMirrors: true }),
      add: async (mirror, context = {}) => (await import("./add-remote.ts")).addMirror(options, mirror, context),
      promote: async (name, request = {}) => (await import("./promote.ts")).promoteMirror(options, name, request),
    },
    add: async (remote, context = {}) => (await import("./add-remote.ts")).addRemote(options, remote, context),
    async verify(name, after, signal) {
      await replication.barrier();
      const { inStep } = await import("./try-store.ts");
      const { record } = findStore(replication.catalog, name);
      const { verifyRemote } = await import("../../maintenance/remote/verify-remote.ts");
      return await inStep("verify", () => verifyRemote(options, record, after, signal));
    },
    async prune(name, request) {
      await replication.barrier();
      if (!request.isDryRun) requireTokenIfProtected(options, request, "pruning");
      const { inStep } = await import("./try-store.ts");
      const found = findStore(replication.catalog, name);
      if (found.mirror !== undefined) {
        const { pruneMirror } = await import("../../maintenance/mirror/prune-mirror.ts");
        return await inStep("prune", () => pruneMirror(options, found, request));
      }
      const { pruneRemote } = await import("../../maintenance/remote/prune.ts");
      return await inStep("prune", () => pruneRemote(options, found.record, request));
    },
    backups: async (name, retention) => (await import("./history.ts")).listBackups(options, name, retention),
    async unknownPoints(name, signal) {
      const { readUnknownPoints } = await import("./unknown-points.ts");
      const { inStep } = await import("./try-store.ts");
      const store = findStore(replication.catalog, name);
      return await inStep("list the unknown points", () => readUnknownPoints(options, store, signal));
    },
    forget: async (name, request) => (await import("./history.ts")).forgetBackups(options, name, request),
    async backUp(name, signal) {
      await replication.barrier();
      const remote = findRemote(replication.catalog, name);
      if (remote.state !== "active")
        throw new DepositoError("precondition-failed", `${remote.name} is being removed: cancel the removal first`);
      const { backUp } = await import("../../maintenance/remote-backup/back-up.ts");
      const { inStep } = await import("./try-store.ts");
      const { backup, sentBytes } = await inStep("back up", () => backUp(options, remote.id, signal));
      return { ...backup, name: remote.name, sizeBytes: sentBytes };
    },
  };
}
