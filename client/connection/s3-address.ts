/** Decides whether the S3 address that a node reports can be passed on to other people and programs. */

import type { ClusterStatusJson } from "../wire.ts";

/**
 * Whether `status.s3`, and so the URL of each public folder, is only a guess. Without a configured S3 URL, a node
 * reports its own S3 port, which is of no use if `endpoint` is a proxy or a port mapping.
 */
export function isS3Guessed(
  status: Pick<ClusterStatusJson, "nodes" | "s3" | "shareUrl" | "proxyShareUrl">,
  endpoint: string,
): boolean {
  // A node reports a URL for links only if it has no configured S3 URL.
  if ((status.shareUrl ?? status.proxyShareUrl) === undefined || typeof status.s3 !== "string") return false;
  const { protocol, port, pathname } = new URL(endpoint);
  const reachedPort = Number(port || (protocol === "https:" ? 443 : 80));
  const isNodePort = status.nodes.some(({ api }) => api.port === reachedPort);
  return !(isNodePort && pathname === "/" && status.s3.startsWith(protocol));
}
