/** Prepares a folder of this machine for `remote add` and `remote set --address`. The server accepts no other folder. */

import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { DepositoProblem } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";
import type { RemoteCredentials } from "./remote-credentials.ts";

/** Calls `send` with the folder's key. A refusal leaves nothing behind. */
export async function withFolder<Result extends { readonly name: string; readonly sharesDisk?: true | undefined }>(
  { output }: Session,
  path: string,
  send: (credentials: RemoteCredentials) => Promise<Result>,
): Promise<Result> {
  const { remotes: texts } = output.texts;
  // Loaded late, so that other commands start without the server's packages.
  const { markFolder } = await import("../../../node/storage/system/folder-marker.ts");
  const marked = await markFolder(path).catch(({ code = "" }: NodeJS.ErrnoException) => {
    const hint = code === "ENOENT" ? texts.mountFirst(dirname(path)) : texts.prepareHint;
    throw new CommandError("usage", texts.cannotPrepare(path, code), hint);
  });
  const isOnSystemDisk = (await stat(path)).dev === (await stat("/")).dev;
  const result = await send(marked.key).catch(async (error: unknown) => {
    // After any other failure, the server may be using the marker.
    if (error instanceof CommandError || (error instanceof DepositoProblem && error.status < 500)) await marked.undo();
    throw error;
  });
  const { name: remote, sharesDisk } = result;
  if (isOnSystemDisk && !sharesDisk)
    output.warning({ warning: "remote-on-system-disk", remote }, texts.onSystemDisk(path));
  return result;
}
