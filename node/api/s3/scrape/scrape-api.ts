/** Serves MinIO's scrape paths on the S3 port: the node's own metrics, followed by those under MinIO's names. */

import type { ClientId } from "../../../base/ids.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { metricsAction } from "../../../service/policy/actions.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { clientAddressOf } from "../../admission/attempt-limit.ts";
import type { RequestQueue } from "../../admission/request-queue.ts";
import { usageOfBuckets } from "../../bucket-listing.ts";
import type { Exchange } from "../../exchange.ts";
import { publicMetrics, roundToStep, scrapeQueue } from "../../observability/scrapes.ts";
import { send } from "../../response.ts";
import { verifySigner } from "../auth/verify-signer.ts";
import type { S3Options } from "../exchange.ts";
import { parseAddress } from "../request/address.ts";
import { isUnsigned } from "../request/unsigned.ts";
import { countedNodes, formatSeries, type Series, seriesOfPath, showsBuckets } from "./minio-metrics.ts";
import { parseScrapeToken, tokenAdvice } from "./token.ts";

interface Reader {
  /** Whose buckets it sees. Bucket names are unique only within a client, and MinIO's metrics have no label for that. */
  readonly clientId: ClientId | undefined;
  readonly isOperator: boolean;
}

export class ScrapeApi {
  readonly #options: S3Options;
  readonly #admit: (grant: Grant, response: Exchange["response"]) => Promise<void>;
  readonly #queue: RequestQueue;

  constructor(options: S3Options, admit: (grant: Grant, response: Exchange["response"]) => Promise<void>) {
    this.#options = options;
    this.#admit = admit;
    this.#queue = scrapeQueue(options.clock);
  }

  /**
   * Whether the request is a scrape, and not a read in a bucket named `minio`. A signed request never is, and one
   * without credentials only if the metrics are public.
   */
  isScrape(exchange: Exchange): boolean {
    if (this.#seriesOf(exchange) === undefined) return false;
    if (isUnsigned(exchange)) return this.#options.settings.publicMetrics === true;
    // A scraper may send Basic credentials that are meant for a proxy.
    return /^(?:bearer|basic) /i.test(exchange.request.headers.authorization ?? "");
  }

  /** Tells a scraper without a token what it lacks, in place of the refusal for a bucket that is not public. */
  explain(error: unknown, exchange: Exchange): unknown {
    const isRefused = error instanceof S3Error && error.code === "AccessDenied" && isUnsigned(exchange);
    return isRefused && this.#seriesOf(exchange) !== undefined ? tokenRequired() : error;
  }

  /** @throws {S3Error}, {DepositoError} */
  async serve(exchange: Exchange): Promise<void> {
    const { service, metrics, httpMetrics, self, settings } = this.#options;
    const { request, response, target } = exchange;
    response.locals.route = "s3 GET /minio/metrics";
    const { clientId, isOperator } = settings.publicMetrics
      ? { clientId: service.rootClientId(), isOperator: false }
      : await this.#authenticate(exchange);
    if (target.query !== "") throw new S3Error("InvalidArgument", "the metrics take no parameters: remove the query");
    await this.#queue.acquire(clientAddressOf(request), response);
    const series = this.#seriesOf(exchange) ?? [];
    const buckets =
      clientId !== undefined && showsBuckets(series) ? await usageOfBuckets(service, clientId) : undefined;
    await service.refreshLocalFacts();
    const status = await service.clusterStatus();
    const capacity = service.monitoring.capacity(status);
    const round = isOperator ? (bytes: number) => bytes : roundToStep;
    const counted = countedNodes(series, { self, status }).map(({ member }) => member.id);
    const counters = await service.monitoring.counters(counted, clientId, () => httpMetrics.counters(clientId));
    const webhooks = service.monitoring.webhooks();
    const own = await metrics.metrics();
    const pages = [
      isOperator ? own : publicMetrics(own),
      await formatSeries(series, { self, status, capacity, buckets, round, webhooks, counters }),
    ];
    const headers = { "Cache-Control": "no-store", "Content-Type": metrics.contentType };
    send(exchange, { status: 200, headers, body: pages.join("\n") });
  }

  #seriesOf({ request: { method, headers }, target }: Exchange): readonly Series[] | undefined {
    if (!target.path.startsWith("/minio/") || (method !== "GET" && method !== "HEAD")) return undefined;
    const { bucketOfHost } = parseAddress({ path: "/" }, headers, this.#options.settings.domains);
    return bucketOfHost === undefined ? seriesOfPath(target.path) : undefined;
  }

  /** Any client can give its users any policy, so only the keys of the root key's client count as an operator's. */
  async #authenticate({ request, response }: Exchange): Promise<Reader> {
    const { service, clock, config } = this.#options;
    const [, text] = /^bearer +(.*)$/i.exec(request.headers.authorization ?? "") ?? [];
    if (text === undefined) throw tokenRequired();
    const token = parseScrapeToken(text);
    const signers = { signer: (id: string) => service.monitoring.signer(id), guesses: service.guesses };
    const { grant } = await verifySigner(signers, request, token.accessKey, token.verify);
    if (!token.isCurrent(clock.wallMs()))
      throw new S3Error("AccessDenied", `the token has expired, or is not valid yet: ${tokenAdvice}`);
    await this.#admit(grant, response);
    const isOperator = grant.clientId === service.rootClientId();
    if (!isOperator && config.metrics === "admin")
      throw new S3Error("AccessDenied", "only operators may read the metrics: make the token with the root key");
    if (grant.access.reach("any", "", { action: metricsAction }) !== "all")
      throw new S3Error(
        "AccessDenied",
        `this key may not read the metrics: attach a policy that allows ${metricsAction}, or make the token with a key that has full access`,
      );
    return { clientId: grant.clientId, isOperator };
  }
}

function tokenRequired(): S3Error {
  return new S3Error(
    "AccessDenied",
    `the metrics need a bearer token: ${tokenAdvice}. MINIO_PROMETHEUS_AUTH_TYPE=public, or the setting s3.publicMetrics, opens them to everyone`,
  );
}
