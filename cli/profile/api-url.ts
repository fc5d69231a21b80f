/** Builds the base URL of a node's HTTP API from its configured host and port. */

import { baseUrlOf } from "../../node/base/addresses.ts";

export function apiUrl(
  { api }: { readonly api: { readonly host: string; readonly port: number } },
  isSecure = false,
): string {
  return baseUrlOf(api, { isSecure });
}
