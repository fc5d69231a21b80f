import { baseUrlOf } from "../../node/base/addresses.ts";

/** The URL of a node's API, by its configuration. */
export function apiUrl(
  { api }: { readonly api: { readonly host: string; readonly port: number } },
  isSecure = false,
): string {
  return baseUrlOf(api, { isSecure });
}
