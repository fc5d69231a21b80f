/** JSON schemas of the webhooks that receive events. No response holds a token, or the user or query of a URL. */

import { z } from "zod";

const count = z.int().nonnegative();
const time = z.iso.datetime();

export const webhookName = z
  .string()
  .regex(/^\w[\w.-]{0,63}$/, "must be up to 64 letters, digits and underscores, with dots or dashes after the first");

/** The body of `PUT /v1/cluster/webhooks/{webhook}`. */
export const webhookDefinition = z
  .strictObject({
    url: z.url({ protocol: /^https?$/, error: "must be an http or https URL" }).max(2048),
    token: z
      .string()
      .regex(/^[ -~]{1,4096}$/, "must be up to 4,096 printable ASCII characters")
      .optional()
      .meta({ description: "For the `Authorization` header. One word is sent after `Bearer`, several as they are" }),
    clientId: z
      .uuidv4()
      .optional()
      .meta({ description: "The client whose buckets may subscribe. By default as before, or that of the root key" }),
    limit: z
      .int()
      .min(1)
      .max(1e9)
      .optional()
      .meta({ description: "How many events may wait, by default 100,000. Above that, events are lost" }),
  })
  .refine(({ url, token }) => token === undefined || !/^[^/]*\/\/[^/?#]*@/.test(url), {
    path: ["token"],
    error: "cannot be combined with a user in the URL: both are the Authorization header",
  })
  .meta({ id: "WebhookDefinition" });
export type WebhookDefinition = z.infer<typeof webhookDefinition>;

export const webhookEntry = z
  .object({
    name: z.string(),
    arn: z.string().meta({ description: "What a bucket's subscription names" }),
    url: z.string().meta({ description: "Without its user, password and query" }),
    hasToken: z.boolean(),
    clientId: z.string(),
    limit: count,
    isByConfig: z.boolean().meta({ description: "Whether a server's variables define it" }),
    state: z
      .enum(["ok", "paused", "stopped", "full", "failing", "behind"])
      .meta({ description: "`stopped`: paused, but not by an operator" }),
    pausedFor: z.enum(["operator", "restored", "copied"]).nullable().meta({ description: "Null unless it is paused" }),
    isSwitchedOff: z.literal(true).optional().meta({
      type: "boolean",
      description: "Its variables are off or were refused, which counts as an operator's pause",
    }),
    backlog: count.meta({ description: "Events that wait" }),
    oldestAgeMs: count.nullable().meta({ description: "How long the oldest of them has waited" }),
    dropped: count.meta({ description: "Events that were lost because the backlog was at its limit" }),
    givenUp: count.meta({ description: "Events that were lost because the target kept refusing them" }),
    lastDeliveryAt: time.nullable(),
    lastError: z
      .object({ at: time, message: z.string() })
      .nullable()
      .meta({ description: "The latest failure under this leader, even if later requests succeeded" }),
  })
  .meta({ id: "Webhook" });
export type WebhookJson = z.infer<typeof webhookEntry>;

export const webhookList = z.object({ webhooks: z.array(webhookEntry) }).meta({ id: "WebhookList" });
export type WebhookList = z.infer<typeof webhookList>;

export const webhookTest = z
  .object({ status: z.int().meta({ description: "The target's HTTP status" }), tookMs: count })
  .meta({ id: "WebhookTest" });
export type WebhookTest = z.infer<typeof webhookTest>;
