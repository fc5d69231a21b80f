/** In a browser, distinguishes a node that rejects the page's origin (CORS) from a node that is down. */

import { CorsRefusal } from "../errors.ts";

const probeTimeoutMs = 1000;

/**
 * Returns an error if the server is up but does not allow this page's origin, and undefined otherwise. A browser
 * reports a CORS failure exactly like a dead server, but a `no-cors` request still succeeds if the server is up.
 */
export async function detectCorsRefusal(endpoint: string): Promise<CorsRefusal | undefined> {
  const { location } = globalThis as { readonly location?: { readonly origin: string } };
  if (location === undefined || location.origin === new URL(endpoint).origin) return undefined;
  const signal = AbortSignal.timeout(probeTimeoutMs);
  const responds = (mode: "cors" | "no-cors") =>
    fetch(`${endpoint}/livez`, { mode, credentials: "omit", signal }).then(
      () => true,
      () => false,
    );
  if (!(await responds("no-cors")) || (await responds("cors")) || signal.aborted) return undefined;
  return new CorsRefusal({
    slug: "forbidden",
    status: 403,
    title: "The node does not allow this origin",
    detail: `${endpoint} does not accept requests from ${location.origin}; add that origin to corsOrigins in the node's configuration`,
    endpoint,
  });
}
