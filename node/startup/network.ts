/**
 * The `Network` interface, through which a node opens its ports and connects to peers, and its implementation on real
 * sockets. The simulator injects its own implementation.
 */

import type { Server } from "node:http";
import { createApi } from "../api/http/api.ts";
import { createStartupServer, type StartupServerOptions } from "../api/http/startup-server.ts";
import type { ApiOptions } from "../api/options.ts";
import type { S3Options } from "../api/s3/exchange.ts";
import { createS3Server } from "../api/s3/server.ts";
import { EventStreams } from "../api/transfer/event-streams.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Address } from "../catalog/model/types.ts";
import { createPeerClient, type PeerClientOptions } from "../peers/peer-client.ts";
import { createPeerPort, type PeerPortOptions } from "../peers/peer-port.ts";
import type { PeerStreamsOptions } from "../peers/streams/outgoing-stream.ts";
import { type AcceptingPeerStreams, SocketPeerStreams } from "../peers/streams/peer-streams.ts";
import type { PeerClient } from "../peers/types.ts";
import { isFolder, type RemoteStore, type RemoteStoreSettings } from "../remote/types.ts";
import { createConsoleLoader } from "./console-page.ts";
import { type ClientPort, closeServer, listen, portNames } from "./listen.ts";

/** Stops accepting work. Resolves when the requests in flight have finished, or were cut off after `timeoutMs`. */
export type CloseServer = (timeoutMs: number) => Promise<void>;

export interface Network {
  /**
   * Starts a server that responds with the reasons why the node is not ready.
   * @throws {DepositoError} like `openHttpApi`.
   */
  openStartupServer(address: Address, options: StartupServerOptions): Promise<CloseServer>;
  /** Starts serving peers. @throws {DepositoError} `port-in-use`, `config-invalid` */
  openPeerPort(address: Address, options: PeerPortOptions): Promise<CloseServer>;
  /** Starts serving the HTTP API. @throws {DepositoError} `port-in-use`, `config-invalid` */
  openHttpApi(address: Address, options: ApiOptions): Promise<CloseServer>;
  /** Starts serving the S3 API. @throws {DepositoError} `port-in-use`, `config-invalid` */
  openS3Api(address: Address, options: S3Options): Promise<CloseServer>;
  peerClient(options: PeerClientOptions): PeerClient;
  peerStreams(options: PeerStreamsOptions): AcceptingPeerStreams;
  /** Returns the client of a remote. It connects on its first call. */
  remoteStore(settings: RemoteStoreSettings): Promise<RemoteStore>;
}

const pages = { consolePage: createConsoleLoader() };

/** Connects an HTTP server to the clients of a port. */
export type OpenClientPort = (
  server: Server,
  port: ClientPort,
  address: Address,
  logger: Logger,
) => Promise<CloseServer>;

/** Uses HTTP for clients, and the protocol of `peers/` between nodes. */
export function createNetwork(open: OpenClientPort): Network {
  return {
    openStartupServer: (address, options) =>
      open(createStartupServer({ ...options, ...pages }), "api", address, options.logger),
    openPeerPort: async (address, options) => {
      const { server, close } = createPeerPort(options);
      await listen(server, address, "the peer port", options.logger);
      return close;
    },
    openHttpApi: async (address, options) => {
      const { server, closeStreams } = createApi({ ...options, ...pages });
      return closingFirst(closeStreams, await open(server, "api", address, options.logger));
    },
    openS3Api: async (address, options) => {
      const streams = new EventStreams(options.limits.eventStreams, options.admission?.overload);
      const close = await open(createS3Server(options, streams), "s3", address, options.logger);
      return closingFirst(() => streams.close(), close);
    },
    peerClient: (options) => createPeerClient(options),
    peerStreams: (options) => new SocketPeerStreams(options),
    // Loaded on first use, so that a node without remotes does not spend memory on it.
    remoteStore: async (settings) =>
      isFolder(settings)
        ? new (await import("../remote/folder/folder-store.ts")).FolderStore(settings)
        : new (await import("../remote/s3/s3-store.ts")).S3Store(settings),
  };
}

/** Event streams never finish by themselves. */
function closingFirst(closeStreams: () => void, close: CloseServer): CloseServer {
  return (timeoutMs) => {
    closeStreams();
    return close(timeoutMs);
  };
}

/** The network of a node that listens on its own ports. */
export const systemNetwork: Network = createNetwork(async (server, port, address, logger) => {
  await listen(server, address, portNames[port], logger);
  return (timeoutMs) => closeServer(server, timeoutMs);
});
