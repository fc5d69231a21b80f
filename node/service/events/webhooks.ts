/** What an operator does with webhooks. */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { readBacklog } from "../../catalog/events/backlog.ts";
import { outboxEntryOf } from "../../catalog/events/outbox.ts";
import type { Webhook, WebhookCommand } from "../../catalog/events/webhook-types.ts";
import { defaultBacklogLimit, pauseOf, readWebhooks, webhookArn } from "../../catalog/events/webhooks.ts";
import { readRootKey } from "../../catalog/tables/access-keys.ts";
import { outboxRange } from "../../catalog/tables/event-keys.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { jobsOfNode, type NodeJobs } from "../jobs/cluster-jobs.ts";
import type { ServiceOptions } from "../options.ts";
import { jobNameOf, targetOf } from "./delivery.ts";
import { postInTime } from "./post-event.ts";

/** Shorter than the time after which a client gives up on a silent node. */
const testDeadlineMs = 10_000;

export interface WebhookDefinition {
  readonly name: string;
  readonly url: string;
  readonly token?: string | undefined;
  /**
   * The client whose buckets may subscribe. The default is the webhook's current client, or else the root key's client.
   */
  readonly clientId?: ClientId | undefined;
  readonly limit?: number | undefined;
  readonly isByConfig?: boolean | undefined;
}

export interface WebhookStatus extends Pick<Webhook, "name" | "clientId" | "limit" | "pausedFor" | "isSwitchedOff"> {
  readonly arn: string;
  /** Without the user, the password and the query. */
  readonly url: string;
  readonly hasToken: boolean;
  readonly isByConfig: boolean;
  readonly backlog: number;
  readonly oldestAgeMs: number | undefined;
  readonly dropped: number;
  readonly givenUp: number;
  /** These two are known only since the leader began to send, and only if it responds. */
  readonly lastError: { readonly at: number; readonly message: string } | undefined;
  readonly lastDeliveryAt: number | undefined;
}

/** `remove`, `pause`, `resume` and `test` throw `webhook-unknown` if no webhook has the name. */
export interface WebhookOperations {
  /** Without a majority, or with `mayBeStale`, it shows this node's own catalog. */
  list(how?: { readonly mayBeStale?: boolean }): Promise<readonly WebhookStatus[]>;
  /**
   * Adds a webhook, or replaces its definition and switches it on. Its backlog and any other pause stay. Returns whether
   * anything changed.
   * @throws {DepositoError} `client-not-found`, `precondition-failed`
   */
  set(definition: WebhookDefinition): Promise<boolean>;
  /** @throws {DepositoError} `precondition-failed` if events wait, unless `discardsBacklog` */
  remove(name: string, how?: { readonly discardsBacklog?: boolean | undefined }): Promise<void>;
  pause(name: string): Promise<void>;
  /** Ends every kind of pause. */
  resume(name: string): Promise<void>;
  /**
   * Pauses a webhook that the configuration has defined (`isByConfig`), unless its URL is `unlessUrl`. Any other
   * webhook is left alone. The next `set` ends the pause. Returns whether anything changed.
   */
  switchOff(name: string, how?: { readonly unlessUrl?: string }): Promise<boolean>;
  /**
   * Sends an event without records from this node, even to a paused webhook. Returns any status that it responds with.
   * @throws {DepositoError} `webhook-unusable` if it does not respond
   */
  test(name: string): Promise<{ readonly status: number; readonly tookMs: number }>;
}

export function webhookOperations(options: ServiceOptions): WebhookOperations {
  const change = async (command: WebhookCommand & { readonly name: string }) => {
    await requireWebhook(options, command.name);
    await propose(options, command);
  };
  return {
    list: (how) => listWebhooks(options, how?.mayBeStale === true),
    set: (definition) => setWebhook(options, definition),
    remove: (name, how) => change({ type: "remove-webhook", name, discardsBacklog: how?.discardsBacklog || undefined }),
    pause: (name) => change({ type: "set-webhook", name, pausedFor: "operator" }),
    async resume(name) {
      const { isSwitchedOff } = await requireWebhook(options, name);
      await propose(options, { type: "set-webhook", name, pausedFor: null, isSwitchedOff: isSwitchedOff && null });
    },
    switchOff: (name, how) => switchOff(options, name, how?.unlessUrl),
    async test(name) {
      const target = await targetOf(options, await requireWebhook(options, name));
      const body = JSON.stringify({ EventName: "s3:TestEvent", Key: "", Records: [] });
      const {
        status,
        failure = "",
        tookMs,
      } = await postInTime(options, { ...target, body }, { deadlineMs: testDeadlineMs });
      if (status === undefined)
        throw new DepositoError(
          "webhook-unusable",
          `${failure}; check that the target runs, and that this node can reach its URL`,
        );
      return { status, tookMs: Math.round(tookMs) };
    },
  };
}

async function listWebhooks(options: ServiceOptions, mayBeStale: boolean): Promise<readonly WebhookStatus[]> {
  const { replication } = options;
  if (replication.raft().leader !== undefined && !mayBeStale) await replication.barrier().catch(asExpectedError);
  return await describeWebhooks(options, await fetchDeliveryJobs(options));
}

/** Asks the leader, which sends the events. Without a webhook it calls nobody. */
export async function fetchDeliveryJobs(options: ServiceOptions): Promise<NodeJobs["jobs"]> {
  const { replication } = options;
  const { leader } = replication.raft();
  if (leader === undefined || readWebhooks(replication.catalog).length === 0) return undefined;
  return await jobsOfNode(options, leader);
}

/** Reads only this node's catalog. `jobs` is a result of `fetchDeliveryJobs`. */
export async function describeWebhooks(
  { replication: { catalog }, clock, region }: ServiceOptions,
  jobs: NodeJobs["jobs"],
): Promise<readonly WebhookStatus[]> {
  return await Promise.all(
    readWebhooks(catalog).map(async (webhook): Promise<WebhookStatus> => {
      const { id, name, clientId, limit, isSwitchedOff } = webhook;
      const { count: backlog, dropped, givenUp } = readBacklog(catalog, id);
      const [oldest] = backlog === 0 ? [] : await catalog.range({ ...outboxRange(id), limit: 1 });
      const { lastError, lastDoneAt } = jobs?.find((job) => job.name === jobNameOf(webhook)) ?? {};
      const { origin, pathname } = new URL(webhook.url);
      return {
        name,
        arn: webhookArn(name, region),
        url: origin + pathname,
        hasToken: webhook.sealedToken !== undefined,
        clientId,
        limit,
        isByConfig: webhook.isByConfig === true,
        pausedFor: pauseOf(webhook),
        isSwitchedOff,
        backlog,
        oldestAgeMs: oldest && Math.max(0, Math.round(clock.wallMs() - outboxEntryOf(oldest).event.at)),
        dropped,
        givenUp,
        lastError: lastError && { at: lastError.at, message: lastError.message },
        lastDeliveryAt: lastDoneAt,
      };
    }),
  );
}

async function setWebhook(options: ServiceOptions, definition: WebhookDefinition): Promise<boolean> {
  const { replication, remotes } = options;
  const { catalog } = replication;
  const { name, url, token, limit = defaultBacklogLimit, isByConfig = false } = definition;
  const secrets = token === undefined ? undefined : await remotes.secrets();
  await replication.barrier();
  const before = readWebhooks(catalog).find((each) => each.name === name);
  const clientId = definition.clientId ?? before?.clientId ?? readRootKey(catalog)?.clientId;
  if (clientId === undefined)
    throw new DepositoError(
      "precondition-failed",
      "this store has no root key: name the client whose buckets may subscribe, with --client",
    );
  if (readClient(catalog, clientId) === undefined)
    throw new DepositoError("client-not-found", `there is no client ${clientId}`);
  const hasSameToken =
    before?.sealedToken === undefined ? token === undefined : secrets?.isToken(before.sealedToken, token) === true;
  const isSame = before?.url === url && before.clientId === clientId && before.limit === limit && hasSameToken;
  if (isSame && !before.isSwitchedOff && isByConfig === (before.isByConfig === true)) return false;
  await propose(options, {
    type: "set-webhook",
    name,
    url,
    clientId,
    limit,
    isByConfig: isByConfig || null,
    isSwitchedOff: before?.isSwitchedOff && null,
    sealedToken: token === undefined ? null : secrets?.sealToken(token),
  });
  return true;
}

async function switchOff(options: ServiceOptions, name: string, unlessUrl: string | undefined): Promise<boolean> {
  const { replication } = options;
  await replication.barrier();
  const webhook = readWebhooks(replication.catalog).find((each) => each.name === name);
  if (!webhook?.isByConfig || webhook.isSwitchedOff || webhook.url === unlessUrl) return false;
  // It is refused only if the webhook was removed meanwhile.
  return (await replication.propose({ type: "set-webhook", name, isSwitchedOff: true })).type !== "refused";
}

async function requireWebhook({ replication }: ServiceOptions, name: string): Promise<Webhook> {
  await replication.barrier();
  const webhook = readWebhooks(replication.catalog).find((each) => each.name === name);
  if (webhook !== undefined) return webhook;
  throw new DepositoError("webhook-unknown", `no webhook is named '${name.slice(0, 64)}': see deposito webhook ls`);
}

async function propose({ replication }: ServiceOptions, command: WebhookCommand): Promise<void> {
  const outcome = await replication.propose(command);
  if (outcome.type === "refused") throw refusalError(outcome);
}
