/** The HTTP routes that show and change the cluster's encryption keys. No key travels in them. */

import { z } from "zod";
import {
  type EncryptionKeyChangeJson,
  type EncryptionKeysJson,
  encryptionKeyChange,
  encryptionKeys,
} from "../../../../../client/encryption-keys-wire.ts";
import type { EncryptionKeysState, KeyChange } from "../../../../service/cluster/encryption-keys.ts";
import type { Exchange } from "../../../exchange.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route, RouteDoc } from "../../route.ts";
import { readQuery } from "../../validation.ts";

const path = "/v1/cluster/encryption-keys";
const responses = { 200: jsonResponse("The cluster's keys, and those of each node", encryptionKeys) };
const changeResponses = { 200: jsonResponse("The keys before and after the request", encryptionKeyChange) };
const startOverQuery = z.strictObject({
  gone: z.string().min(1).max(4096).optional().meta({
    description: "The nodes that are down and will never return, separated by commas. Any other node must be up",
  }),
});

export function encryptionKeyRoutes({ service }: ApiOptions): readonly Route[] {
  const change = (
    suffix: string,
    doc: Pick<RouteDoc, "summary" | "request">,
    run: (exchange: Exchange) => Promise<KeyChange>,
  ): Route => ({
    method: "post",
    path: `${path}/${suffix}`,
    auth: "operator",
    doc: { ...doc, responses: changeResponses, problems: ["precondition-failed"] },
    async handle(exchange) {
      const result = await run(exchange);
      if (result.changed) exchange.response.locals.audit?.onChange({ change: "set-cluster-keys" }, true);
      sendJson(exchange, 200, changeJson(result));
    },
  });
  return [
    {
      method: "get",
      path,
      auth: "operator",
      doc: { summary: "Show the cluster's encryption keys, and which key each node has", responses },
      handle: async (exchange) => sendJson(exchange, 200, stateJson(service.encryptionKeys.state())),
    },
    change(
      "rotate",
      { summary: "Finish a rotation: only the key that all nodes now have opens the cluster's keys" },
      () => service.encryptionKeys.finishRotation(),
    ),
    change(
      "start-over",
      {
        summary: "Add a key for new files, because the operator's key is lost. Nothing is deleted",
        request: { query: startOverQuery },
      },
      (exchange) => service.encryptionKeys.startOver(readQuery(exchange, startOverQuery).gone?.split(",")),
    ),
  ];
}

function stateJson({ keys, nodes }: EncryptionKeysState): EncryptionKeysJson {
  return {
    keys: keysJson(keys),
    nodes: nodes.map(({ keys: [key = null, otherKey = null], ...node }) => ({ ...node, key, otherKey })),
  };
}

function changeJson({ before, changed, closedRemotes, ...state }: KeyChange): EncryptionKeyChangeJson {
  return { ...stateJson(state), changed, before: keysJson(before), closedRemotes: closedRemotes?.slice() };
}

function keysJson(keys: EncryptionKeysState["keys"]): EncryptionKeysJson["keys"] {
  return keys.map(({ id, wraps }) => ({ id, openedBy: wraps.map(({ name, fingerprint }) => ({ name, fingerprint })) }));
}
