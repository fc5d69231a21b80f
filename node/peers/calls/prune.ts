/** Both sides of the peer call `prune`, by which an operator gives up the blobs that a restore has set aside on a node. */

import { type BlobTally, blobTally } from "../../storage/set-aside.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { malformedResponse } from "./arguments.ts";

export async function requestPrune(pool: ConnectionPool, isDryRun: boolean): Promise<BlobTally | undefined> {
  const { args } = await pool.call("shared", "prune", isDryRun);
  const { data } = blobTally.nullable().safeParse(args);
  if (data === undefined) throw malformedResponse(pool.peer, "result of a prune");
  return data ?? undefined;
}

export const servePrune: CallHandler = async ({ args, services }) => {
  if (typeof args !== "boolean") throw malformedCall("whether it is a dry run");
  return { args: (await services.prune(args)) ?? null };
};
