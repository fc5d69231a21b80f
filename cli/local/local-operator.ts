/** Calls a server on this machine as its operator, with the admin token in its directory. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { OperatorClient } from "../../client/index.ts";
import type { LocalServer } from "../../node/server/server.ts";
import { refusal } from "../../node/server/server.ts";

/** @throws {DepositoError} `config-invalid` if the admin token is neither stored nor in the environment */
export function localOperator(
  { apiUrl, secrets, lastStart, layout }: LocalServer,
  environment: NodeJS.ProcessEnv,
  timeoutMs?: number,
): OperatorClient {
  const adminToken = environment["DEPOSITO_ADMIN_TOKEN"] || secrets["DEPOSITO_ADMIN_TOKEN"];
  if (!adminToken)
    throw refusal(`the server on ${layout.root} got DEPOSITO_ADMIN_TOKEN from its environment: set it here too`);
  const fetch = lastStart.certificate === undefined ? undefined : fetchTrusting(lastStart.certificate);
  return new OperatorClient({ endpoints: [apiUrl], adminToken, fetch, retry: { timeoutMs } });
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
    const responded = once(outgoing, "response");
    outgoing.end(Buffer.from(await wanted.arrayBuffer()));
    const [response] = (await responded) as [IncomingMessage];
    const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
    return new Response(await buffer(response), { status: response.statusCode ?? 502, headers });
  };
}
