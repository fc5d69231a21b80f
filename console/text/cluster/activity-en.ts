/** English UI strings for the Activity page. Part of `en.ts`. */

import { count } from "../../format.ts";

export const activityEn = {
  forbidden: "Only administrators can see the requests.",
  silent: (nodes: string) => `No answer from ${nodes}. Requests that went there are missing from this page.`,
  lastHour: "Last hour",
  charts: { requests: "Requests", errors: "Errors", receivedBytes: "Received", sentBytes: "Sent" },
  total: (amount: string) => `${amount} in total`,
  peak: (amount: string) => `up to ${amount} a minute`,
  failures: "Recent failures",
  help: "Similar failures share a row, which shows the latest. A search for a request ID finds the others. A node forgets its failures when it restarts.",
  search: "Search failures",
  none: "No recent failures.",
  noMatch: "No failure matches the search.",
  more: (shown: number, all: number) =>
    `These are the latest ${count(shown)} of ${count(all)}. Search finds the others.`,
  when: "When",
  who: "Who",
  what: "What",
  why: "Why",
  repeated: (times: number, since: string) => `${count(times)} times since ${since}`,
  unknownCaller: "Not identified",
  ofClient: (client: string) => `client ${client}`,
  onNode: (node: string) => `node ${node}`,
  noResponse: "No response",
  lastRefusal: "Last refusal:",
};
