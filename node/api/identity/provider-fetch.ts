/**
 * Requests to the identity provider, bounded in time and size. Redirects are not followed.
 *
 * They go through the environment's proxy, and directly if that fails: a proxy that was set for remotes often cannot
 * reach a provider in the operator's own network, and nobody could sign in then.
 */

import { once } from "node:events";
import http, { type IncomingMessage } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { type Connector, createConnector } from "../../base/outbound/connector.ts";
import { type ProxyVariables, proxyFor } from "../../base/outbound/proxy.ts";
import type { Logger } from "../../base/telemetry/logger.ts";

export const providerTimeoutMs = 5000;
const maxResponseBytes = 1024 * 1024;

interface ProviderRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

/** Resolves when the whole response has arrived. @throws {DepositoError} `provider-unusable` */
export type ProviderFetch = (url: string, request?: ProviderRequest) => Promise<Response>;

export interface ProviderOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Default: the environment of this process. */
  readonly proxyVariables?: ProxyVariables;
}

/** Plain HTTP is allowed only if the operator's own `configUrl` uses it. */
export function createProviderFetch(configUrl: string, options: ProviderOptions): ProviderFetch {
  const protocols = ["https:", new URL(configUrl).protocol];
  /** By origin. The connector that worked last comes first. */
  const known = new Map<string, readonly Connector[]>();
  return async (url, request = {}) => {
    const target = URL.parse(url);
    if (target === null || !protocols.includes(target.protocol)) throw providerUnusable(`${url}: it must use HTTPS`);
    const connectors = known.get(target.origin) ?? connectorsFor(target, options);
    known.set(target.origin, connectors);
    const failures: string[] = [];
    for (const connector of connectors) {
      try {
        const response = await send(target, request, connector, options.clock);
        if (failures.length > 0) {
          known.set(target.origin, connectors.toReversed());
          const route = connector.route || ` directly, so add ${target.hostname} to NO_PROXY`;
          options.logger.warn(`${failures.join()}. The identity provider responds${route}`);
        }
        return response;
      } catch (error) {
        // Node's messages may quote the proxy's URL with its password.
        const reason = (error as Error).message.replace(/\/\/\S*@/g, "//");
        failures.push(`${target.origin}${target.pathname}${connector.route}: ${reason}`);
      }
    }
    throw providerUnusable(failures.join("; "));
  };
}

function connectorsFor(target: URL, { logger, proxyVariables = process.env }: ProviderOptions): readonly Connector[] {
  const through = (proxy: URL | undefined) => createConnector(target, { proxy, keepAlive: false });
  try {
    const proxy = proxyFor(target, proxyVariables, "provider-unusable");
    if (proxy !== undefined) return [through(proxy), through(undefined)];
  } catch (error) {
    logger.warn(`the identity provider is contacted directly, because ${asExpectedError(error).message}`);
  }
  return [through(undefined)];
}

async function send(
  target: URL,
  request: ProviderRequest,
  { agent, route }: Connector,
  clock: Clock,
): Promise<Response> {
  const { method = "GET", body } = request;
  // Some firewalls refuse requests without a user agent.
  const headers = { "user-agent": "deposito", ...request.headers };
  const timeout = new AbortController();
  const { signal } = timeout;
  const cancel = clock.after(providerTimeoutMs, () => timeout.abort());
  try {
    // An error after the response's head also fails `readWhole`.
    const sent = http.request(target, { method, headers, agent, signal }).on("error", () => undefined);
    sent.end(body instanceof URLSearchParams ? body.toString() : undefined);
    const [head] = await once(sent, "response", { signal });
    const response = await readWhole(head as IncomingMessage);
    // Plain HTTP passes through a proxy without a tunnel, so a 403 or 502 may come from the proxy itself. OAuth refuses
    // with 400 or 401, so any higher status counts as a failure of this route.
    if (route !== "" && target.protocol === "http:" && response.status > 401)
      throw new Error(`it responded with status ${response.status}`);
    return response;
  } catch (error) {
    throw signal.aborted ? new Error(`no response in ${providerTimeoutMs / 1000} s`) : error;
  } finally {
    cancel();
  }
}

async function readWhole(response: IncomingMessage): Promise<Response> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > maxResponseBytes) throw new Error("the response is larger than 1 MiB");
    chunks.push(chunk);
  }
  const headers = { "content-type": response.headers["content-type"] ?? "", location: response.headers.location ?? "" };
  return new Response(Buffer.concat(chunks), { status: response.statusCode ?? 0, headers });
}

export function providerUnusable(reason: string, cause?: unknown): DepositoError {
  return new DepositoError("provider-unusable", `the identity provider cannot be used: ${reason}`, { cause });
}
