/** HTTP routes with which operators define, list, pause, test and remove webhooks. */

import { z } from "zod";
import {
  type WebhookJson,
  type WebhookList,
  type WebhookTest,
  webhookDefinition,
  webhookEntry,
  webhookList,
  webhookName,
  webhookTest,
} from "../../../../../client/webhook-wire.ts";
import { flag } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../base/errors.ts";
import type { ClientId } from "../../../../base/ids.ts";
import { webhookConditions } from "../../../../service/events/webhook-state.ts";
import type { WebhookStatus } from "../../../../service/events/webhooks.ts";
import type { AuditChange } from "../../../../service/request/audit-changes.ts";
import type { Exchange } from "../../../exchange.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendEmpty, sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

const path = "/v1/cluster/webhooks";
const onePath = `${path}/{webhook}`;
const params = z.object({ webhook: webhookName.meta({ description: "The webhook's name" }) });
const removeQuery = z.strictObject({ discardBacklog: flag("If true, the events that still wait are deleted") });
const committed = { 204: { description: "The change is committed" } };

export function webhookRoutes(options: ApiOptions): readonly Route[] {
  return [...definitionRoutes(options), ...deliveryRoutes(options)];
}

function definitionRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    {
      method: "get",
      path,
      auth: "operator",
      doc: { summary: "List the webhooks", responses: { 200: jsonResponse("Every webhook", webhookList) } },
      async handle(exchange) {
        const json: WebhookList = { webhooks: (await service.webhooks.list()).map(webhookJson) };
        sendJson(exchange, 200, json);
      },
    },
    {
      method: "put",
      path: onePath,
      auth: "operator",
      doc: {
        summary: "Add a webhook, or replace its definition. Its backlog and a pause stay",
        request: { params, body: jsonBody(webhookDefinition) },
        responses: { 200: jsonResponse("The webhook", webhookEntry) },
        problems: ["client-not-found", "precondition-failed", "webhook-unknown"],
      },
      async handle(exchange) {
        const name = nameOf(exchange);
        const body = await readJson(exchange, webhookDefinition, config.limits);
        const clientId = body.clientId?.toLowerCase() as ClientId | undefined;
        if (await service.webhooks.set({ ...body, name, clientId })) audit(exchange, "set-webhook");
        const webhook = (await service.webhooks.list({ mayBeStale: true })).find((each) => each.name === name);
        if (webhook === undefined) throw new DepositoError("webhook-unknown", `${name} was removed meanwhile`);
        sendJson(exchange, 200, webhookJson(webhook));
      },
    },
    {
      method: "delete",
      path: onePath,
      auth: "operator",
      doc: {
        summary: "Remove a webhook. Subscriptions to it stay, but yield no events",
        request: { params, query: removeQuery },
        responses: committed,
        problems: ["webhook-unknown", "precondition-failed"],
      },
      async handle(exchange) {
        const { discardBacklog } = readQuery(exchange, removeQuery);
        await service.webhooks.remove(nameOf(exchange), { discardsBacklog: discardBacklog });
        audit(exchange, "remove-webhook");
        sendEmpty(exchange, 204);
      },
    },
  ];
}

function deliveryRoutes({ service }: ApiOptions): readonly Route[] {
  const change = (verb: "pause" | "resume", summary: string): Route => ({
    method: "post",
    path: `${onePath}/${verb}`,
    auth: "operator",
    doc: { summary, request: { params }, responses: committed, problems: ["webhook-unknown"] },
    async handle(exchange) {
      await service.webhooks[verb](nameOf(exchange));
      audit(exchange, `${verb}-webhook`);
      sendEmpty(exchange, 204);
    },
  });
  return [
    change("pause", "Stop sending a webhook's events. They are still collected"),
    change("resume", "Send a webhook's events again, also from a restored or copied store"),
    {
      method: "post",
      path: `${onePath}/test`,
      auth: "operator",
      doc: {
        summary: "Send a test event from this node, past the backlog",
        request: { params },
        responses: { 200: jsonResponse("The target has responded, with any status", webhookTest) },
        problems: ["webhook-unknown", "webhook-unusable"],
      },
      async handle(exchange) {
        const json: WebhookTest = await service.webhooks.test(nameOf(exchange));
        sendJson(exchange, 200, json);
      },
    },
  ];
}

export function webhookJson(status: WebhookStatus): WebhookJson {
  const { pausedFor, oldestAgeMs, lastError, lastDeliveryAt, ...rest } = status;
  return {
    ...rest,
    state: webhookConditions(status)[0] ?? "ok",
    pausedFor: pausedFor ?? null,
    oldestAgeMs: oldestAgeMs ?? null,
    lastDeliveryAt: lastDeliveryAt === undefined ? null : isoTime(lastDeliveryAt),
    lastError: lastError === undefined ? null : { at: isoTime(lastError.at), message: lastError.message },
  };
}

function audit(exchange: Exchange, change: AuditChange["change"]): void {
  exchange.response.locals.audit?.onChange({ change, name: nameOf(exchange) }, true);
}

function nameOf({ target }: Exchange): string {
  const name = webhookName.safeParse(
    percentDecode(target.path.slice(path.length).split("/")[1] ?? "", "invalid-request"),
  );
  if (name.success) return name.data;
  throw new DepositoError("invalid-request", `a webhook's name ${name.error.issues[0]?.message}`);
}
