import type { NodeId } from "../../../node/base/ids.ts";
import type { Logger } from "../../../node/base/telemetry/logger.ts";
import { PeerAuthenticator } from "../../../node/peers/transport/peer-authenticator.ts";
import type { Network } from "../../../node/startup/network.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { PeerPort, SimulatedHosts } from "./hosts.ts";
import { SimulatedPeerClient } from "./peer-client.ts";
import { SimulatedStreams } from "./streams.ts";

/** The network as one process sees it; all it opened is gone with it. */
export function createNetwork(hosts: SimulatedHosts, process: SimulatedProcess): Network {
  const { node } = process;
  return {
    // Nothing in the simulator asks whether a node is ready.
    openStartupServer: async () => async () => undefined,
    openPeerPort: async (_at, portOptions) => {
      const options = { ...portOptions, logger: reportErrorsAsBugs(hosts, portOptions.logger, node) };
      const port: PeerPort = { process, options, membership: new PeerAuthenticator(options), connections: new Set() };
      hosts.ports.set(node, port);
      const close = () => {
        if (hosts.ports.get(node) === port) hosts.ports.delete(node);
        // A node may be run again in the same process.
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
    // Its clients speak to the depot itself.
    openS3Api: async () => async () => undefined,
    peerClient: (options) => new SimulatedPeerClient(hosts, process, options),
    peerStreams: (options) => new SimulatedStreams(hosts, process, options),
  };
}

/** What a call logs as an error is a mistake of the code, unless its node is stopping. */
function reportErrorsAsBugs(hosts: SimulatedHosts, logger: Logger, node: NodeId): Logger {
  const error = ({ err }: { readonly err?: unknown }) => {
    const isAbort = err instanceof DOMException && err.name === "AbortError";
    if (!isAbort) hosts.onBug(`a call to ${node}`, err);
  };
  return Object.create(logger, { error: { value: error } }) as Logger;
}
