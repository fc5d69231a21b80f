/** Opens the connections to a remote or to the identity provider. */

import http from "node:http";
import https from "node:https";
import { createTrustContext } from "./authorities.ts";

export interface Connector {
  /** For `http.request`, with either scheme. */
  readonly agent: http.Agent;
  /** For messages: empty, or " through the proxy …" without the proxy's password. */
  readonly route: string;
}

interface ConnectorOptions {
  /** From `proxyFor`. Undefined connects directly. */
  readonly proxy: URL | undefined;
  readonly keepAlive: boolean;
  /** PEM certificates that replace the trusted authorities. */
  readonly caCertificate?: string | undefined;
}

const idleSocketMs = 4000;

export function createConnector(target: URL, { proxy, keepAlive, caCertificate }: ConnectorOptions): Connector {
  const proxyEnv = proxy && { http_proxy: proxy.href, https_proxy: proxy.href };
  const options = { keepAlive, timeout: idleSocketMs, proxyEnv };
  const agent =
    target.protocol === "https:"
      ? new https.Agent({ ...options, secureContext: createTrustContext(caCertificate) })
      : new http.Agent(options);
  return { agent, route: proxy === undefined ? "" : ` through the proxy ${proxy.origin}` };
}
