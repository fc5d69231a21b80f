/**
 * The `ask-to-join` call: a blank node that knows the cluster secret asks a member to add it. Like `hello`, it runs on a
 * connection of its own, because the caller is no member yet.
 */

import { z } from "zod";
import type { NodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import { type CallRequest, type CallResponse, malformedCall } from "../rpc/serve-calls.ts";

export const askToJoinCall = "ask-to-join";

/** Adds the blank node `id`, after reaching it at `peer`. @throws {DepositoError} like `Service.addMember` */
export type AddCaller = (id: NodeId, peer: Address) => Promise<void>;

const peerAddress = z.object({ host: z.string().min(1).max(255), port: z.int().min(1).max(65_535) });

/** The argument is the caller's own peer address. A node can add only itself. */
export async function serveAskToJoin({ caller, args }: CallRequest, add: AddCaller): Promise<CallResponse> {
  const peer = peerAddress.safeParse(args).data;
  if (peer === undefined) throw malformedCall("a peer address");
  await add(caller.nodeId, peer);
  return {};
}
