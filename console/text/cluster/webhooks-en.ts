/** The English UI strings for managing webhooks. */

import { webhookTexts } from "../../../client/display/problems/webhooks.ts";
import { count, milliseconds } from "../../format.ts";

export const webhooksEn = {
  help: "A webhook tells a program when files change. It gets the events of the buckets that subscribe to it in their settings.",
  add: "Add webhook",
  addDetail: "Each event is sent to this URL as a POST request. Afterwards, subscribe a bucket in its settings.",
  name: "Name",
  nameRule: "Up to 64 letters, digits and underscores, with dots or dashes after the first",
  url: "URL",
  token: "Bearer token (optional)",
  more: "More settings",
  limit: "Most events that may wait",
  client: "Client whose buckets may subscribe",
  rootClient: "The root user's client",
  sameClient: "As before",
  replace: "Replace webhook",
  replaces: (name: string) =>
    `${name} exists already. This replaces its URL, token and limit. Its waiting events go to the new URL.`,
  byVariables: "A server's variables define this webhook. Change them too, or the next start applies them again.",
  actions: { test: "Send test event", pause: "Pause", resume: "Resume", remove: "Remove" },
  test: (name: string) => `Test of ${name}`,
  testing: "Waiting for the response…",
  accepted: (status: number, ms: number) => `The test event was accepted: status ${status} in ${milliseconds(ms)}.`,
  refused: (status: number) =>
    `The test event was refused with status ${status}. Only 200 to 299 count as delivered. Check the URL and the token.`,
  pause: (name: string) => `Pause ${name}?`,
  pauseDetail: (limit: number) =>
    `Its events wait until you resume it. Once the backlog reaches ${count(limit)}, events are lost.`,
  resume: (name: string) => `Resume ${name}?`,
  resumeDetail: "Delivery continues with the events that are waiting.",
  stopped: webhookTexts.en.problems["webhook-stopped"],
  stoppedAdvice: webhookTexts.en.steps["resume-webhook"](),
  remove: (name: string) => `Remove ${name}?`,
  removeDetail: "The subscriptions of buckets stay, but yield no events.",
  noneWaiting: "No events are waiting.",
  discard: (events: number) =>
    `Discard ${count(events)} waiting ${events === 1 ? "event" : "events"}, which will never be sent`,
};
