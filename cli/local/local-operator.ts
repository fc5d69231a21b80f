/** Calls a server on this machine as its operator, with the admin token in its directory. */

import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { OperatorClient } from "../../client/index.ts";
import type { LocalServer } from "../../node/server/server.ts";
import { refusal } from "../../node/server/server.ts";

/** @throws {DepositoError} `config-invalid` if the admin token is neither stored nor in the environment */
export function localOperator(server: LocalServer, environment: NodeJS.ProcessEnv, timeoutMs?: number): OperatorClient {
  const { apiUrl, secrets, layout } = server;
  const adminToken = environment["DEPOSITO_ADMIN_TOKEN"] || secrets["DEPOSITO_ADMIN_TOKEN"];
  if (!adminToken)
    throw refusal(
      `the server on ${layout.root} got DEPOSITO_ADMIN_TOKEN from its environment: set it here too, and name the directory`,
    );
  return new OperatorClient({ endpoints: [apiUrl], adminToken, fetch: localFetch(server), retry: { timeoutMs } });
}

/** The `fetch` for a server's local address; undefined if the runtime's will do. */
export function localFetch({ lastStart }: LocalServer): typeof fetch | undefined {
  return lastStart.certificate === undefined ? undefined : fetchTrusting(lastStart.certificate);
}

/** The certificate is for the server's public name, so it is trusted itself, under any name. */
function fetchTrusting(certificateFile: string): typeof fetch {
  return async (input, init) => {
    const { request } = await import("node:https");
    const wanted = new Request(input, init);
    const outgoing = request(wanted.url, {
      method: wanted.method,
      headers: Object.fromEntries(wanted.headers),
      signal: wanted.signal,
      agent: false,
      ca: readFileSync(certificateFile),
      allowPartialTrustChain: true,
      checkServerIdentity: () => undefined,
    });
    const responded = new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on("response", resolve).on("error", reject);
      // A refusal may arrive before the body has been sent, so the two are not awaited in turn.
      if (init?.body instanceof ReadableStream) pipeline(init.body, outgoing).catch(reject);
      else wanted.arrayBuffer().then((bytes) => outgoing.end(Buffer.from(bytes)), reject);
    });
    const response = await responded;
    const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
    const { statusCode: status = 502 } = response;
    const hasBody = status !== 204 && status !== 304;
    if (!hasBody) response.resume();
    return new Response(hasBody ? Readable.toWeb(response) : null, { status, headers });
  };
}
