/** Decides which cluster `deposito invite` asks, and with which credentials. */

import { basename, dirname } from "node:path";
import { OperatorClient } from "../../../client/index.ts";
import { type LocalServer, movedToken, readServerDirectory } from "../../../node/server/server.ts";
import { CommandError } from "../../errors/command-error.ts";
import { localOperator } from "../../local/local-operator.ts";
import { asUsage, LocalServers } from "../../local/local-server.ts";
import type { CommonOptions, Session } from "../../session.ts";

export interface Inviter {
  readonly operator: OperatorClient;
  /** The paths that a local server uses, which probably suit the next machine too. */
  readonly directory?: string;
  readonly certsDir?: string | undefined;
  /** Set for a local server. @throws {CommandError} */
  readonly movedToken?: () => string;
}

/**
 * Takes the first of: the server on `directory`; the cluster that options, environment or profile select; the server
 * that runs on this machine.
 * @throws {CommandError}
 */
export function findInviter(session: Session, directory: string | undefined, options: CommonOptions): Inviter {
  const environment = process.env;
  const { texts } = session.output;
  const timeoutMs = options.retryTimeout === undefined ? undefined : 1000 * options.retryTimeout;
  const local = (server: LocalServer, variables: NodeJS.ProcessEnv): Inviter => {
    const { certificate = "" } = server.lastStart;
    const certsDir = basename(certificate) === "public.crt" ? dirname(certificate) : undefined;
    return {
      operator: asUsage(() => localOperator(server, variables, timeoutMs)),
      directory: server.layout.root,
      certsDir,
      movedToken: () => asUsage(() => movedToken(server, environment)),
    };
  };
  if (directory !== undefined)
    return local(
      asUsage(() => readServerDirectory(directory)),
      environment,
    );
  const servers = new LocalServers(environment, texts);
  const endpoints = session.selectedEndpoints;
  if (endpoints.length > 0) {
    // A profile has its own credentials, and may be of another cluster than the root key.
    const isProfile = options.profile !== undefined || !(options.endpoint ?? environment["DEPOSITO_ENDPOINTS"]?.trim());
    const key = isProfile ? undefined : servers.rootKey();
    return { operator: key ? new OperatorClient({ endpoints, ...key, retry: { timeoutMs } }) : session.operator() };
  }
  const running = servers.any();
  if (running === undefined) throw new CommandError("usage", texts.joining.noServer, texts.joining.noServerHint);
  session.noteLocalServer(running);
  // Root may invite to the server of a service's user, which gets nothing but its own token.
  return local(running, running.isOwn ? environment : {});
}
