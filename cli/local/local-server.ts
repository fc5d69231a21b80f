/**
 * Chooses the `deposito server` on this machine that a command uses if nothing else selects a cluster, and the
 * credentials for it. Load it on demand: reading a server's directory needs zod.
 */

import { shellQuote } from "../../client/display/shell-quote.ts";
import { DepositoError } from "../../node/base/errors.ts";
import {
  type FoundServer,
  findLocalServers,
  isOnlyServerAt,
  readRootKey,
  readVariables,
} from "../../node/server/server.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Profile } from "../profile/profiles.ts";
import { findClusterVariable } from "../profile/resolve-profile.ts";
import type { Texts } from "../texts/texts.ts";
import { localFetch } from "./local-operator.ts";

interface LocalConnection {
  readonly server: FoundServer;
  readonly profile: Profile;
  readonly fetch: typeof fetch | undefined;
}

/** The servers that ran on this machine when it was created. */
export class LocalServers {
  readonly #environment: NodeJS.ProcessEnv;
  readonly #texts: Texts;
  readonly #servers: readonly FoundServer[];

  constructor(environment: NodeJS.ProcessEnv, texts: Texts, servers: readonly FoundServer[] = findNamed(environment)) {
    this.#environment = environment;
    this.#texts = texts;
    this.#servers = servers;
  }

  /** The API addresses of this user's servers, for messages. */
  get urls(): readonly string[] {
    return [...new Set(this.#servers.filter(({ isOwn }) => isOwn).map(({ apiUrl }) => apiUrl))];
  }

  /** Whether one of the endpoints is the address of one of these servers. */
  isAt(endpoints: readonly string[]): boolean {
    const urls = endpoints.map((endpoint) => endpoint.replace("//localhost:", "//127.0.0.1:"));
    return this.#servers.some(({ apiUrl }) => endpoints.includes(apiUrl) || urls.includes(apiUrl));
  }

  /** Returns this user's server that listens at the endpoint, which may name any of this machine's addresses. */
  ownAt(endpoint: string): FoundServer | undefined {
    const url = new URL(endpoint);
    const host = url.hostname.replaceAll(/[[\]]/g, "");
    const port = Number(url.port || (url.protocol === "https:" ? 443 : 80));
    return this.#servers.find((server) => isOnlyServerAt(server, { host, port }));
  }

  /**
   * Returns this user's server, or else another user's.
   * @throws {CommandError} `usage` if they belong to several clusters, or one is a copy of another
   */
  any(): FoundServer | undefined {
    const own = this.#servers.filter(({ isOwn }) => isOwn);
    const servers = own.length > 0 ? own : this.#servers;
    const hasCopy = servers.some((one) =>
      servers.some(
        ({ manifest, layout }) => manifest.nodeId === one.manifest.nodeId && layout.root !== one.layout.root,
      ),
    );
    if (!hasCopy && new Set(servers.map(({ manifest }) => manifest.cluster)).size <= 1) return servers[0];
    const { several, severalHint } = this.#texts.local;
    const places = servers.map(({ layout, apiUrl }) => `${layout.root} (${apiUrl})`);
    throw new CommandError("usage", several(places.join(", ")), severalHint);
  }

  /**
   * Returns the server to which credentials and files may be sent.
   * @throws {CommandError} `usage` if there are several, only one of another user, or `DEPOSITO_SERVER_DIR` cannot be honoured
   */
  own(): FoundServer | undefined {
    const { foreign, foreignHint, notRunning, notRunningHint, excluded, excludedHint } = this.#texts.local;
    const directory = this.#environment["DEPOSITO_SERVER_DIR"];
    const variable = findClusterVariable(this.#environment);
    if (variable !== undefined && directory) throw new CommandError("usage", excluded(variable), excludedHint);
    if (variable !== undefined) return undefined;
    const server = this.any();
    if (server === undefined && directory) throw new CommandError("usage", notRunning(directory), notRunningHint);
    if (server === undefined || server.isOwn) return server;
    throw new CommandError("usage", foreign(server.layout.root), foreignHint(shellQuote(server.apiUrl)));
  }

  /**
   * Completes what the environment `gave` with the own server's address. Unless that names a client, the root key comes
   * from the server's variables, and the admin token from its directory.
   * @throws {CommandError} `usage`
   */
  connect(gave: Profile): LocalConnection | undefined {
    const server = this.own();
    if (server === undefined) return undefined;
    const profile = { ...gave, endpoints: [server.apiUrl] };
    const fetch = localFetch(server);
    if (gave.clientId !== undefined) return { server, profile, fetch };
    const adminToken = gave.adminToken ?? server.secrets["DEPOSITO_ADMIN_TOKEN"];
    return { server, profile: { ...profile, ...this.rootKey(), adminToken }, fetch };
  }

  /** The root key in the variables that `deposito server` reads. @throws {CommandError} `usage` */
  rootKey(): { readonly clientId: string; readonly secret: string } | undefined {
    const key = asUsage(() => readRootKey(readVariables(this.#environment)));
    return key && { clientId: key.id, secret: key.secret };
  }
}

/** An empty `DEPOSITO_SERVER_DIR` names no server. */
function findNamed({ DEPOSITO_SERVER_DIR: directory }: NodeJS.ProcessEnv): readonly FoundServer[] {
  return directory === "" ? [] : findLocalServers(directory);
}

/** Reports the server's refusal of a directory or a variable as wrong usage. */
export function asUsage<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof DepositoError ? new CommandError("usage", error.message) : error;
  }
}
