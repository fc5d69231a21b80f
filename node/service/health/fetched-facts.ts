/**
 * The facts that take a range of the catalog or a call to the leader. Whoever shows the problems refreshes them first.
 * The forecast needs none of them, so probes do not wait for them.
 */

import { asExpectedError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { accessTo } from "../../catalog/folders/public-access.ts";
import { readFolder } from "../../catalog/folders/read-folders.ts";
import { readUnconfirmedOptOuts } from "../../catalog/remotes/opt-outs.ts";
import { readBackupRemote } from "../../catalog/remotes/read-remotes.ts";
import { bucketPoliciesRange, parseBucketPoliciesKey } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { webhookFigures } from "../events/webhook-metrics.ts";
import { describeWebhooks, fetchDeliveryJobs } from "../events/webhooks.ts";
import type { NodeJobs } from "../jobs/cluster-jobs.ts";
import type { ServiceOptions } from "../options.ts";
import { readClientPolicies } from "../policy/bucket-statements.ts";
import { noAllowances, readAllowances } from "./allowances.ts";
import type { Facts } from "./facts.ts";
import { readTranslatedPolicies } from "./translated-policies.ts";

/** Small, because each client may have 100 buckets to read. */
const clientsPerRead = 16;
/** Each is a problem, and a user can make many. The others follow as these are settled. */
const maxOptOuts = 20;
/** Where the allowances take many rows, they are read less often than the status. */
const allowancePause = { freeRows: 200, msPerRow: 10 };

export class FetchedFacts {
  readonly #options: ServiceOptions;
  #webhooks: Facts["webhooks"] = [];
  readonly #writableBuckets = new Map<ClientId, readonly string[]>();
  #optOuts: Facts["unconfirmedOptOuts"] = [];
  #deliveryJobs: NodeJobs["jobs"];
  readonly #askLeader = shareRuns(async () => {
    this.#deliveryJobs = await fetchDeliveryJobs(this.#options);
    await this.#readWebhooks();
  });
  readonly #readWebhooks = shareRuns(async () => {
    this.#webhooks = await describeWebhooks(this.#options, this.#deliveryJobs);
  });
  #translatedPolicies: Facts["translatedPolicies"] | undefined;
  readonly #readPolicies = shareRuns(async () => {
    await this.#readAllBuckets();
    this.#translatedPolicies = await readTranslatedPolicies(this.#options.replication, this.#translatedPolicies);
  });
  readonly #readOptOuts = shareRuns(async () => {
    const { catalog } = this.#options.replication;
    this.#optOuts = readBackupRemote(catalog) === undefined ? [] : await readUnconfirmedOptOuts(catalog, maxOptOuts);
  });
  #allowances = noAllowances;
  #allowancesRead = { applied: -1, atMs: 0 };
  readonly #readAllowances = shareRuns(async () => {
    const { replication, clock } = this.#options;
    const now = { applied: replication.applied, atMs: clock.monotonicMs() };
    const pauseMs = (this.#allowances.rowCount - allowancePause.freeRows) * allowancePause.msPerRow;
    // An idle node reads nothing, so that its disk can sleep.
    if (now.applied === this.#allowancesRead.applied || now.atMs < this.#allowancesRead.atMs + pauseMs) return;
    this.#allowances = await readAllowances(replication.catalog, clock.wallMs());
    this.#allowancesRead = now;
  });

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  get current(): Pick<
    Facts,
    "webhooks" | "writableBuckets" | "translatedPolicies" | "unconfirmedOptOuts" | "allowances"
  > {
    return {
      webhooks: this.#webhooks,
      writableBuckets: this.#writableBuckets,
      translatedPolicies: this.#translatedPolicies ?? [],
      unconfirmedOptOuts: this.#optOuts,
      allowances: this.#allowances,
    };
  }

  /**
   * Resolves when the facts are as new as this call. With `clientId`, reads only what that client may see.
   * @throws {DepositoError} if the catalog cannot be read
   */
  async refresh(clientId?: ClientId): Promise<void> {
    if (clientId !== undefined) return this.#readBucketsOf(clientId);
    await Promise.all([this.#askLeader(), this.#readPolicies(), this.#readOptOuts(), this.#readAllowances()]);
  }

  /**
   * Like `refresh`, but waits for no peer: a frozen leader must not make the scrapes of healthy nodes time out. A
   * webhook's last error and delivery are those of the leader's last answer.
   */
  async refreshLocal(): Promise<void> {
    this.refreshWhileEventsWait();
    await Promise.all([this.#readWebhooks(), this.#readPolicies(), this.#readOptOuts(), this.#readAllowances()]);
  }

  /** Keeps the start of a webhook's problem true while nobody asks. An idle cluster calls nobody. */
  refreshWhileEventsWait(): void {
    const isBusy =
      webhookFigures(this.#options).some(({ count }) => count > 0) || this.#webhooks.some(({ backlog }) => backlog > 0);
    if (isBusy) this.#askLeader().catch(asExpectedError).catch(this.#options.onFatal);
  }

  async #readAllBuckets(): Promise<void> {
    const unseen = new Set(this.#writableBuckets.keys());
    for await (const rows of rangePages(this.#options.replication, bucketPoliciesRange, clientsPerRead))
      for (const clientId of rows.map(({ key }) => parseBucketPoliciesKey(key))) {
        unseen.delete(clientId);
        this.#readBucketsOf(clientId);
      }
    for (const clientId of unseen) this.#readBucketsOf(clientId);
  }

  #readBucketsOf(clientId: ClientId): void {
    const { catalog } = this.#options.replication;
    const client = readClient(catalog, clientId);
    const writable = ((client && readClientPolicies(catalog, client)?.maybeWritable()) ?? []).filter((bucket) => {
      const folder = readFolder(catalog, clientId, bucket);
      return folder !== undefined && accessTo(catalog, clientId, folder)?.followsPolicy?.allowsWrites === true;
    });
    if (writable.length > 0) this.#writableBuckets.set(clientId, writable);
    else this.#writableBuckets.delete(clientId);
  }
}

/** Runs `work` one at a time. All who call during one run share the next. */
function shareRuns(work: () => Promise<void>): () => Promise<void> {
  let running = Promise.resolve();
  let next: Promise<void> | undefined;
  return () => {
    next ??= running.catch(asExpectedError).then(() => {
      next = undefined;
      running = work();
      return running;
    });
    return next;
  };
}
