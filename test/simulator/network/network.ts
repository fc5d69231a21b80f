/** Implements a node's `Network` interface on the simulated hosts. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { Logger } from "../../../node/base/telemetry/logger.ts";
import { PeerAuthenticator } from "../../../node/peers/transport/peer-authenticator.ts";
import type { Network } from "../../../node/startup/network.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { PeerPort, SimulatedHosts } from "./hosts.ts";
import { SimulatedPeerClient } from "./peer-client.ts";
import { SimulatedStreams } from "./streams.ts";

/** Everything that the process opens is closed when it exits. */
export function createNetwork(hosts: SimulatedHosts, process: SimulatedProcess): Network {
  const { node } = process;
  return {
    // Nothing in the simulator calls the startup server.
    openStartupServer: async () => async () => undefined,
    openPeerPort: async (_at, portOptions) => {
      const options = { ...portOptions, logger: reportErrorsAsBugs(hosts, portOptions.logger, node) };
      const port: PeerPort = { process, options, membership: new PeerAuthenticator(options), connections: new Set() };
      hosts.ports.set(node, port);
      const close = () => {
        if (hosts.ports.get(node) === port) hosts.ports.delete(node);
        // A node may restart within the same process.
        for (const connection of port.connections) connection.close();
      };
      process.onExit(close);
      return async () => close();
    },
    openHttpApi: async (_at, options) => {
      const api = { process, options };
      hosts.apis.set(node, api);
      const close = () => {
        if (hosts.apis.get(node) === api) hosts.apis.delete(node);
      };
      process.onExit(close);
      return async (withinMs) => {
        close();
        const drainMs = Math.min(withinMs, hosts.drainMs);
        if (drainMs > 0) await new Promise<void>((resolve) => process.clock.after(drainMs, resolve));
      };
    },
    // Simulated clients call the service directly.
    openS3Api: async () => async () => undefined,
    remoteStore: async ({ bucket }) => hosts.connectToBucket(bucket, process),
    peerClient: (options) => new SimulatedPeerClient(hosts, process, options),
    peerStreams: (options) => new SimulatedStreams(hosts, process, options),
  };
}

/** Reports errors logged by peer calls as bugs, except the aborts that occur when a node stops. */
function reportErrorsAsBugs(hosts: SimulatedHosts, logger: Logger, node: NodeId): Logger {
  const error = ({ err }: { readonly err?: unknown }) => {
    const isAbort = err instanceof DOMException && err.name === "AbortError";
    if (!isAbort) hosts.onBug(`a call to ${node}`, err);
  };
  return Object.create(logger, { error: { value: error } }) as Logger;
}
