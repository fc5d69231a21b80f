import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import type { ApiResponse } from "../../../node/api/exchange.ts";

/** A response without a connection. It holds slots until the test emits its `close` event. */
export function bareResponse(): ApiResponse {
  return Object.assign(new ServerResponse(new IncomingMessage(new Socket())), { locals: {} }) as unknown as ApiResponse;
}
