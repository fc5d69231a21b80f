/**
 * Chooses the proxy for a URL from the variables that curl reads. Node's agents speak to the proxy, but their own
 * reading of `NO_PROXY` knows neither subdomains of a bare name nor CIDR blocks, and they ignore an unknown scheme.
 */

import { BlockList, isIP } from "node:net";
import { DepositoError, type ErrorCode } from "../errors.ts";

/** `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, in upper or lower case. */
export type ProxyVariables = Readonly<Record<string, string | undefined>>;

/**
 * Returns undefined for a direct connection. The result may hold a password, which its `origin` does not.
 * @throws {DepositoError} with `code`, if the variable does not name an HTTP or HTTPS proxy.
 */
export function proxyFor(target: URL, variables: ProxyVariables, code: ErrorCode): URL | undefined {
  const nameOf = (lowerCase: string) => (variables[lowerCase] ? lowerCase : lowerCase.toUpperCase());
  const name = nameOf(target.protocol === "https:" ? "https_proxy" : "http_proxy");
  const text = variables[name];
  const exemptions = (variables[nameOf("no_proxy")] ?? "").toLowerCase().split(/[\s,]+/);
  if (!text || exemptions.some((entry) => isExempt(target, entry))) return undefined;
  const proxy = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (proxy !== null && /^https?:$/.test(proxy.protocol) && isDecodable(proxy.username + proxy.password)) return proxy;
  throw new DepositoError(
    code,
    `${name} is not the URL of an HTTP or HTTPS proxy: correct it, or add ${target.hostname} to NO_PROXY`,
  );
}

function isExempt(target: URL, entry: string): boolean {
  if (entry === "*" || entry === target.host || entry === target.hostname) return true;
  const host = target.hostname.replace(/^\[|\]$|\.$/g, "");
  const version = isIP(host);
  if (version === 0) return entry !== "" && `.${host}`.endsWith(`.${entry.replace(/^\*?\.|\.$/g, "")}`);
  const [family, maxBits] = version === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, network = "", bits = maxBits] = /^([^/]+)(?:\/(\d+))?$/.exec(entry) ?? [];
  if (isIP(network) !== version || Number(bits) > maxBits) return false;
  const block = new BlockList();
  block.addSubnet(network, Number(bits), family);
  return block.check(host, family);
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}
