/** Decides which cluster `deposito invite` asks, and with which credentials. */

import { basename, dirname } from "node:path";
import { OperatorClient } from "../../../client/index.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import {
  findRunningNodes,
  type LocalServer,
  movedToken,
  readRootKey,
  readServerDirectory,
  readVariables,
} from "../../../node/server/server.ts";
import { CommandError } from "../../errors/command-error.ts";
import { localOperator } from "../../local/local-operator.ts";
import type { CommonOptions, Session } from "../../session.ts";

export interface Inviter {
  readonly operator: OperatorClient;
  /** The paths that a local server uses, which probably suit the next machine too. */
  readonly directory?: string;
  readonly certsDir?: string | undefined;
  /** Set for a local server. @throws {CommandError} */
  readonly movedToken?: () => string;
}

const defaultEndpoint = "http://127.0.0.1:9001";

/**
 * Takes the first of: the server on `directory`; the cluster that options, environment or profile select; the server
 * that runs on this machine; the default address, if the environment has a root key.
 * @throws {CommandError}
 */
export function findInviter(session: Session, directory: string | undefined, options: CommonOptions): Inviter {
  const environment = process.env;
  const timeoutMs = options.retryTimeout === undefined ? undefined : 1000 * options.retryTimeout;
  const local = (server: LocalServer): Inviter => {
    const { certificate = "" } = server.lastStart;
    const certsDir = basename(certificate) === "public.crt" ? dirname(certificate) : undefined;
    return {
      operator: localOperator(server, environment, timeoutMs),
      directory: server.layout.root,
      certsDir,
      movedToken: () => asUsage(() => movedToken(server, environment)),
    };
  };
  const withRootKey = (endpoints: readonly string[]): Inviter | undefined => {
    const key = readRootKey(readVariables(environment));
    const retry = { timeoutMs };
    return key && { operator: new OperatorClient({ endpoints, clientId: key.id, secret: key.secret, retry }) };
  };
  const inviter = asUsage(() => {
    if (directory !== undefined) return local(readServerDirectory(directory));
    const { endpoints } = session;
    // A profile has its own credentials, and may be of another cluster than the root key.
    const isProfile = options.profile !== undefined || !(options.endpoint ?? environment["DEPOSITO_ENDPOINTS"]?.trim());
    if (endpoints.length > 0)
      return (isProfile ? undefined : withRootKey(endpoints)) ?? { operator: session.operator() };
    const running = findRunningServer(session);
    return running === undefined ? withRootKey([defaultEndpoint]) : local(running);
  });
  if (inviter !== undefined) return inviter;
  const { noServer, noServerHint } = session.output.texts.joining;
  throw new CommandError("usage", noServer, noServerHint);
}

function asUsage<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof DepositoError ? new CommandError("usage", error.message) : error;
  }
}

function findRunningServer({ output }: Session): LocalServer | undefined {
  const servers = findRunningNodes()
    .flatMap((node) => (node.type === "directory" ? [readServerDirectory(node.directory)] : []))
    .filter(({ manifest }) => manifest.lent === undefined);
  if (new Set(servers.map(({ manifest }) => manifest.cluster)).size <= 1) return servers[0];
  const { severalServers, severalServersHint } = output.texts.joining;
  const directories = servers.map(({ layout }) => layout.root).join(", ");
  throw new CommandError("usage", severalServers(directories), severalServersHint);
}
