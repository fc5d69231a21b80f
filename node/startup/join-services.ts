/** Connects the peer port's calls of nodes that want to join with the service, and records them in the logs. */

import type { AuditLog } from "../api/observability/audit-log.ts";
import { formatAddress } from "../base/addresses.ts";
import type { JoinServices } from "../peers/peer-port.ts";
import type { Service } from "../service/service.ts";
import type { NodeContext } from "./node-context.ts";

interface Parts {
  readonly service: Pick<Service, "addMember">;
  readonly audit: AuditLog | undefined;
}

export function createJoinServices({ logger }: NodeContext, { service, audit }: Parts): JoinServices {
  return {
    addCaller: async (id, peer) => {
      await service.addMember(id, peer);
      logger.info({ peer: id, address: formatAddress(peer) }, "added a node at its own request");
      audit?.append({ address: peer.host, change: "add-node", member: id, outcome: "done" });
    },
  };
}
