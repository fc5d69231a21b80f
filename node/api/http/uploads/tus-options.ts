/** What this server supports of the tus protocol, and the response to `OPTIONS` that announces it. */

import { checksumAlgorithms } from "../../../storage/uploads/upload-holder.ts";
import type { Exchange } from "../../exchange.ts";
import type { ApiOptions } from "../../options.ts";
import { sendEmpty } from "../../response.ts";

export const uploadsPath = "/v1/uploads";
export const tusVersion = "1.0.0";
export const tusExtensions = ["creation", "creation-with-upload", "checksum", "expiration", "termination"];

/** Responds to `OPTIONS` with the supported versions and extensions. */
export function handleTusOptions({ config }: ApiOptions, exchange: Exchange): void {
  sendEmpty(exchange, 204, {
    Allow: "POST, OPTIONS",
    "Tus-Resumable": tusVersion,
    "Tus-Version": tusVersion,
    "Tus-Extension": tusExtensions.join(","),
    "Tus-Max-Size": config.limits.maxFileBytes,
    "Tus-Checksum-Algorithm": checksumAlgorithms.join(","),
  });
}
