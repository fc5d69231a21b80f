import { CorsRefusal } from "../errors.ts";

const probeTimeoutMs = 1000;

/**
 * The refusal for a page whose origin a server does not allow; undefined elsewhere. A browser tells its pages nothing of
 * such an answer, as if the server were dead; but it sends requests whose answer no page can read.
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
    title: "Pages of this origin may not ask the node",
    detail: `${endpoint} takes no requests from pages of ${location.origin}: name that origin in its configuration's corsOrigins`,
    endpoint,
  });
}
