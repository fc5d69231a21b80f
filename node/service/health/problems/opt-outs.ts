/** Reports the folders that were taken out of the backup without an administrator. */

import type { UnconfirmedOptOut } from "../../../catalog/remotes/opt-outs.ts";
import { problemSource, type Step } from "./types.ts";

export const optOutProblems = problemSource(["backup-opt-out"], ({ unconfirmedOptOuts, remotes }) => {
  const active = remotes.map(({ record }) => record).filter(({ state }) => state === "active");
  if (!active.some(({ isBackup }) => isBackup)) return [];
  return unconfirmedOptOuts.map((optOut) => {
    const folder = optOut.folder || "/";
    const remote = active.find(({ id }) => id === optOut.remote)?.name;
    return {
      code: "backup-opt-out" as const,
      severity: "warning" as const,
      subject: folder,
      owner: optOut.clientId,
      sinceMs: optOut.at,
      values: { folder, client: optOut.clientId, ...(remote !== undefined && { remote }) },
      steps: [{ code: "end-opt-out", values: {}, reversible: true }, confirm(optOut)],
      forClients: false,
    };
  });
});

function confirm({ clientId: client, folder }: UnconfirmedOptOut): Step {
  const command = `deposito rule confirm --client ${client} ${folder.startsWith("-") ? "-- " : ""}${shellWord(folder || "/")}`;
  return { code: "confirm-opt-out", values: { client, folder }, command, reversible: true };
}

/** A user chose the name, and an operator pastes the command, so the name must mean nothing to a shell or a terminal. */
function shellWord(name: string): string {
  if (/^[\w./-]+$/.test(name)) return name;
  if (!/['\\\p{C}]/u.test(name)) return `'${name}'`;
  return `$'${Buffer.from(name).toString("hex").replace(/../g, "\\x$&")}'`;
}
