/**
 * Takes over the webhooks of `mc admin config set`. As in MinIO, each variable overrides the one stored value of its
 * name. A report shows only the origin of a URL, because the rest may hold a secret.
 */

import { maxWebhooks } from "../../catalog/events/webhooks.ts";
import { unquote } from "../../server/settings/addresses.ts";
import { isOn, type Variables } from "../../server/settings/variables.ts";
import { readWebhook, readWebhookVariables, type WantedWebhook } from "../../server/settings/webhook-variables.ts";
import type { ReportProblem } from "../problems.ts";
import type { Bucket } from "./read-buckets.ts";
import type { Targets } from "./read-server-config.ts";

export interface Webhooks {
  /** Those that the import defines. */
  readonly imported: readonly WantedWebhook[];
  /** All that subscriptions may name. A subscription is kept without its webhook, so that defining that is enough. */
  readonly names: readonly string[];
  readonly findings: readonly Finding[];
}

interface Finding {
  readonly name: string;
  readonly subject: string;
  readonly reason: string;
  /** The receiver no longer gets what MinIO sent it. */
  readonly isLoss: boolean;
}

/** Each function takes the ending of a variable's name, such as `AUTH_TOKEN`. */
interface Target {
  readonly name: string;
  readonly variableName: (ending: string) => string;
  readonly variable: (ending: string) => string | undefined;
  readonly value: (ending: string) => string | undefined;
}

const definingEndings = ["ENDPOINT", "AUTH_TOKEN", "QUEUE_LIMIT", "CLIENT_CERT", "CLIENT_KEY"];

export function readWebhooks(stored: Targets, variables: Variables): Webhooks {
  const declared = readWebhookVariables(variables).webhooks.map(({ name }) => name);
  const names = [...declared];
  const imported: WantedWebhook[] = [];
  const findings: Finding[] = [];
  for (const target of Object.keys(stored).map((name) => targetOf(name, stored, variables))) {
    const { name, variable, value } = target;
    const url = value("ENDPOINT");
    // MinIO always stores an empty default target.
    if (url === undefined) continue;
    names.push(name);
    const subject = `webhook ${name} at ${URL.parse(url)?.origin ?? "an invalid URL"}`;
    const warn = (reason: string) => findings.push({ name, subject, reason, isLoss: false });
    const refuse = (reason: string) => findings.push({ name, subject, reason, isLoss: true });
    if (!isOn(value("ENABLE") ?? "off")) {
      warn("it is switched off, so it gets no events until you define it with deposito webhook add");
      continue;
    }
    const webhook = definitionOf(target);
    if (typeof webhook === "string") refuse(webhook);
    else if (variable("ENABLE") !== undefined) continue;
    else if (declared.length + imported.length >= maxWebhooks) refuse(`a store has at most ${maxWebhooks} webhooks`);
    else {
      imported.push(webhook);
      const queued = value("QUEUE_DIR") === undefined ? "" : ", but not those that still wait in MinIO's queue_dir";
      warn(`it gets the events of this store${queued}. To change it, use deposito webhook add`);
    }
  }
  return { imported, names, findings };
}

/** A webhook does nothing by itself, so its loss stops the start only if a bucket subscribes to it. */
export function reportWebhooks({ findings }: Webhooks, buckets: readonly Bucket[], report: ReportProblem): void {
  const used = new Set(buckets.flatMap(({ subscriptions = [] }) => subscriptions.map(({ webhook }) => webhook)));
  for (const { name, isLoss, subject, reason } of findings)
    report({ kind: isLoss && used.has(name) ? "notification" : "warning", subject, reason });
}

function targetOf(name: string, stored: Targets, variables: Variables): Target {
  const variableName = (ending: string) => `MINIO_NOTIFY_WEBHOOK_${ending}${name === "_" ? "" : `_${name}`}`;
  const variable = (ending: string) => unquote(variables[variableName(ending)] ?? "") || undefined;
  // MinIO stores its defaults too.
  const entries = stored[name]?.filter(({ key, value }) => value !== "" && (key !== "queue_limit" || value !== "0"));
  const value = (ending: string) => variable(ending) ?? entries?.find(({ key }) => key === ending.toLowerCase())?.value;
  return { name, variableName, variable, value };
}

/** Returns the webhook, or why deposito would not send to it as MinIO did. */
function definitionOf({ name, variableName, variable, value }: Target): WantedWebhook | string {
  const isStored = (ending: string) => variable(ending) === undefined && value(ending) !== undefined;
  const nameOf = (ending: string) => (variable(ending) === undefined ? ending.toLowerCase() : variableName(ending));
  const webhook = readWebhook(name, value, nameOf);
  const missing = definingEndings.filter(isStored);
  if (typeof webhook === "string" || variable("ENABLE") === undefined || missing.length === 0) return webhook;
  return (
    `with ${variableName("ENABLE")}, each start defines it from variables alone, without the stored ` +
    `${missing.map(nameOf).join(", ")}. Set ${missing.map(variableName).join(", ")}, or unset the ENABLE variable`
  );
}
