/** Implements `PostEvent` on connections that are kept open. Idle ones close by themselves, and keep no process alive. */

import type { Agent } from "undici";
import { lazyPackage } from "../../base/lazy-package.ts";
import { createTrustContext } from "../../base/outbound/authorities.ts";
import { version } from "../../base/version.ts";
import type { PostEvent } from "../options.ts";

const undici = lazyPackage<{ readonly Agent: typeof Agent }>("undici");
/** A body is read so that the connection can be used again, and a longer one closes it. */
const maxResponseBytes = 64 * 1024;
const maxRefusalBytes = 2048;

export function createHttpPost(): PostEvent {
  const agents = new Map<string, Agent>();
  const agentFor = (protocol: string): Agent => {
    const agent =
      agents.get(protocol) ??
      new (undici().Agent)(protocol === "https:" ? { connect: { secureContext: createTrustContext() } } : {});
    agents.set(protocol, agent);
    return agent;
  };
  return ({ url, token, body, method = "POST" }, signal) =>
    new Promise((resolve, reject) => {
      const target = new URL(url);
      const headers = {
        "content-type": "application/json",
        "user-agent": `deposito/${version}`,
        authorization: authorizationOf(target, token),
      };
      let request: { abort(reason: Error): void } | undefined;
      let status = 0;
      let responseBytes = 0;
      const refusal: Buffer[] = [];
      const end = (error?: unknown) =>
        status >= 200
          ? resolve({ status, ...(refusal.length > 0 && { text: Buffer.concat(refusal).toString() }) })
          : reject(error);
      signal.addEventListener("abort", () => {
        request?.abort(signal.reason);
        end(signal.reason);
      });
      agentFor(target.protocol).dispatch(
        { origin: target.origin, path: target.pathname + target.search, method, headers, body },
        {
          onRequestStart(controller) {
            request = controller;
            if (signal.aborted) controller.abort(signal.reason);
          },
          onResponseStart: (_, statusCode) => void (status = statusCode),
          onResponseData(controller, chunk) {
            if (status >= 300 && responseBytes < maxRefusalBytes)
              refusal.push(Buffer.from(chunk.subarray(0, maxRefusalBytes - responseBytes)));
            responseBytes += chunk.length;
            if (responseBytes > maxResponseBytes) controller.abort(new Error("the response is too long"));
          },
          onResponseEnd: () => end(),
          onResponseError: (_, error) => end(error),
        },
      );
    });
}

/** As at MinIO, a token with a space, such as `Splunk abc`, is sent as it is. Any other token is sent as `Bearer`. */
function authorizationOf({ username, password }: URL, token: string | undefined): string | undefined {
  if (token !== undefined) return token.includes(" ") ? token : `Bearer ${token}`;
  if (username === "" && password === "") return undefined;
  const bytes = `${username}:${password}`.replace(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return `Basic ${btoa(bytes)}`;
}
