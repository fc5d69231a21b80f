/** Builds `Service.remotes`. The code that talks to a store is loaded on first use, because most clusters have none. */

import { DepositoError } from "../../base/errors.ts";
import { mirrorAsRemote, readMirrorByName, readMirrors } from "../../catalog/remotes/mirrors.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import type { BackupOptions } from "../../maintenance/remote-backup/write-backup.ts";
import type { ServiceOptions } from "../options.ts";
import { findRemote, summaryOf } from "./find-remote.ts";
import { requireTokenIfProtected } from "./protection.ts";
import type { RemoteOperations } from "./types.ts";

export function remoteOperations(options: ServiceOptions & BackupOptions): RemoteOperations {
  const { replication } = options;
  return {
    names: () =>
      readRemotes(replication.catalog)
        .filter(({ isBackup }) => !isBackup)
        .map(({ id, name, state }) => ({ id, name, state })),
    resolve: (name) => (name.toLowerCase() === "none" ? "none" : findRemote(replication.catalog, name).id),
    async list() {
      await replication.barrier();
      return readRemotes(replication.catalog).map((record) => summaryOf(replication.catalog, record));
    },
    async allowInvitation(context) {
      await replication.barrier();
      requireTokenIfProtected(options, context, "inviting a machine");
    },
    mirrors: {
      async list() {
        await replication.barrier();
        return readMirrors(replication.catalog);
      },
      add: async (mirror, context = {}) => (await import("./mirrors.ts")).addMirror(options, mirror, context),
      set: async (name, change, context = {}) =>
        (await import("./mirrors.ts")).changeMirror(options, name, change, context),
      remove: async (name, request = {}) => (await import("./mirrors.ts")).removeMirror(options, name, request),
      promote: async (name, request = {}) => (await import("./mirrors.ts")).promoteMirror(options, name, request),
      cancel: async (name, context = {}) => (await import("./mirrors.ts")).cancelMirrorChange(options, name, context),
    },
    add: async (remote, context = {}) => (await import("./add-remote.ts")).addRemote(options, remote, context),
    set: async (name, change, context = {}) =>
      (await import("./change-remote.ts")).changeRemote(options, name, change, context),
    remove: async (name, request = {}) => (await import("./remove-remote.ts")).removeRemote(options, name, request),
    cancelRemoval: async (name, context = {}) =>
      (await import("./remove-remote.ts")).cancelRemoval(options, name, context),
    async verify(name, after, signal) {
      await replication.barrier();
      const { inStep } = await import("./try-store.ts");
      const found = readMirrorByName(replication.catalog, name);
      const remote = found ? mirrorAsRemote(found) : findRemote(replication.catalog, name);
      const { verifyRemote } = await import("../../maintenance/remote/verify-remote.ts");
      return await inStep("verify", () => verifyRemote(options, remote, after, signal));
    },
    async prune(name, request) {
      await replication.barrier();
      if (!request.isDryRun) requireTokenIfProtected(options, request, "pruning");
      const { inStep } = await import("./try-store.ts");
      const found = readMirrorByName(replication.catalog, name);
      if (found !== undefined) {
        const { pruneMirror } = await import("../../maintenance/mirror/prune-mirror.ts");
        return await inStep("prune", () => pruneMirror(options, found, request));
      }
      const remote = findRemote(replication.catalog, name);
      const { pruneRemote } = await import("../../maintenance/remote/prune.ts");
      return await inStep("prune", () => pruneRemote(options, remote, request));
    },
    backups: async (name, retention) => (await import("./history.ts")).listBackups(options, name, retention),
    async unknownPoints(name, signal) {
      const { readUnknownPoints } = await import("./unknown-points.ts");
      const { inStep } = await import("./try-store.ts");
      const found = readMirrorByName(replication.catalog, name) ?? findRemote(replication.catalog, name);
      return await inStep("list the unknown points", () => readUnknownPoints(options, found, signal));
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
