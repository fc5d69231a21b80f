/** Sends a browser that opens the root of the S3 port to the console, as MinIO does. */

import { baseUrlOf, isLoopback, isWildcardAddress } from "../../base/addresses.ts";
import type { Exchange } from "../exchange.ts";
import type { ApiOptions } from "../options.ts";
import { sendPlainPage, standalonePage } from "../pages/plain-page.ts";
import { sendEmpty } from "./response/send.ts";

type Options = Pick<ApiOptions, "config" | "self" | "endpoints" | "s3">;

/** Redirects to the console. If its address is unknown, says what this port is for, and refuses as S3 does. */
export function redirectToConsole(options: Options, exchange: Exchange): void {
  const Location = consoleUrlOf(options, exchange.request.host);
  if (Location !== undefined) return sendEmpty(exchange, 307, { Location, "Cache-Control": "no-store" });
  const title = "This is an S3 endpoint";
  const hint =
    options.config.console === false
      ? ""
      : " The console has its own port, which is 9001 by default for <code>deposito server</code>.";
  const advice = `Use this address in an S3 program, or add the name of a public folder to it.${hint}`;
  const page = standalonePage(title, `<main class="words"><h1>${title}</h1><p>${advice}</p></main>`);
  sendPlainPage(exchange, 403, page, "no-store");
}

/**
 * Returns the console's URL for a browser that reached S3 at `host`. Returns undefined behind a proxy or a port mapping
 * (the port is not this node's own), because the console's port may then lead to another server.
 */
export function consoleUrlOf({ config, self, endpoints, s3 }: Options, host: string | undefined): string | undefined {
  const local = endpoints?.().find(({ id }) => id === self);
  if (config.console === false || local === undefined || s3 === undefined) return undefined;
  const { api, isSecure } = local;
  const requested = URL.parse(`${isSecure ? "https" : "http"}://${host ?? ""}`);
  if (requested === null || Number(requested.port || (isSecure ? 443 : 80)) !== s3.port) return undefined;
  const name = requested.hostname.replace(/^\[|\]$/g, "");
  const sharesHost = api.host === s3.host || isWildcardAddress(api.host);
  if (!sharesHost && isLoopback(api.host) && !isLoopback(name)) return undefined;
  return `${baseUrlOf({ host: sharesHost ? name : api.host, port: api.port }, { isSecure })}/console`;
}
