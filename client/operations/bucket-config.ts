/** Implements `client.bucketConfig`: a bucket's versioning, lifecycle rules and event subscriptions. */

import { encodeName } from "../base/names.ts";
import type { Abortable, Connection } from "../connection/connection.ts";
import { rulesPlan } from "../connection/response-checks.ts";
import type {
  BucketLifecycle,
  BucketSubscriptions,
  BucketVersioning,
  SubscriptionsEdit,
  VersioningEdit,
  VersioningPlan,
} from "../wire/bucket.ts";
import type { RulesPlanJson } from "../wire/rules.ts";

/**
 * To change a list, send it whole, with the `revision` that was read. If somebody has changed the list since, the call
 * throws `precondition-failed`.
 */
export class BucketConfig {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  versioning(bucket: string, options: Abortable = {}): Promise<BucketVersioning> {
    return this.#request<BucketVersioning>(read("versioning", bucket, options), { status: "string" });
  }

  /**
   * Deletes nothing, unless `keep` limits the versions.
   * @throws {DepositoProblem} `precondition-failed` if Object Lock forbids suspending
   */
  setVersioning(
    bucket: string,
    status: VersioningEdit["status"],
    options: Abortable & Pick<VersioningEdit, "keep"> = {},
  ): Promise<BucketVersioning> {
    const request = write("versioning", bucket, { status, keep: options.keep }, options);
    return this.#request<BucketVersioning>(request, { status: "string" });
  }

  /** A dry run of `setVersioning`: reports what it would delete now, and what the bucket would keep from then on. */
  planVersioning(bucket: string, edit: VersioningEdit, options: Abortable = {}): Promise<VersioningPlan> {
    const request = { ...read("versioning-plans", bucket, options), method: "POST", json: edit };
    return this.#request<VersioningPlan>(request, { files: "number" });
  }

  lifecycle(bucket: string, options: Abortable = {}): Promise<BucketLifecycle> {
    return this.#request<BucketLifecycle>(read("lifecycle", bucket, options), { rules: "list" });
  }

  /** Replaces the lifecycle rules. They also apply to existing files and versions. */
  setLifecycle(bucket: string, edit: BucketLifecycle, options: Abortable = {}): Promise<BucketLifecycle> {
    return this.#request<BucketLifecycle>(write("lifecycle", bucket, edit, options), { rules: "list" });
  }

  /** A dry run of `setLifecycle`: reports the effect that the rules would have now. */
  planLifecycle(bucket: string, edit: BucketLifecycle, options: Abortable = {}): Promise<RulesPlanJson> {
    const request = write("lifecycle", bucket, edit, options);
    return this.#request({ ...request, path: `${request.path}?dryRun=true`, isChange: false }, rulesPlan);
  }

  subscriptions(bucket: string, options: Abortable = {}): Promise<BucketSubscriptions> {
    return this.#request<BucketSubscriptions>(read("subscriptions", bucket, options), { subscriptions: "list" });
  }

  setSubscriptions(
    bucket: string,
    { subscriptions, revision }: SubscriptionsEdit,
    options: Abortable = {},
  ): Promise<BucketSubscriptions> {
    return this.#request<BucketSubscriptions>(write("subscriptions", bucket, { subscriptions, revision }, options), {
      subscriptions: "list",
    });
  }

  readonly #request: Connection["requestJson"] = (request, check) => this.#connection.requestJson(request, check);
}

function read(part: string, bucket: string, { signal }: Abortable) {
  return { method: "GET", path: `/v1/bucket-${part}/${encodeName(bucket)}`, signal };
}

function write(part: string, bucket: string, json: object, options: Abortable) {
  return { ...read(part, bucket, options), method: "PUT", json, isChange: true };
}
