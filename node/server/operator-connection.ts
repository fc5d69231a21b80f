/** How a command that has read a node's settings calls that node with the admin token. */

import { Agent } from "undici";
import { readPemFile } from "../config/settings-file.ts";

export interface OperatorAccess {
  readonly adminToken: string;
  /** The path of the node's certificate, if the node uses TLS. */
  readonly certificate?: string | undefined;
  /** PEM certificates to trust instead of `certificate`, which may differ from node to node. */
  readonly ca?: string | undefined;
  /** Whether the node is called at a local address, which its certificate need not name. */
  readonly isOnThisMachine?: boolean;
}

/** The caller must destroy the dispatcher. */
export function operatorConnection({ adminToken, certificate, ca, isOnThisMachine }: OperatorAccess): {
  readonly dispatcher: Agent;
  readonly headers: { readonly authorization: string };
} {
  // Trust the node's certificate directly, because this machine may not know its issuer.
  const connect = certificate && {
    ca: ca ?? readPemFile(certificate),
    allowPartialTrustChain: true,
    ...(isOnThisMachine === true && { checkServerIdentity: () => undefined }),
  };
  const dispatcher = new Agent(connect ? { connect } : {});
  return { dispatcher, headers: { authorization: `Bearer ${adminToken}` } };
}
