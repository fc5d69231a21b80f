/** Implements `client.policies`: the policies of users, groups and buckets. */

import type { Abortable, Connection, RequestOptions } from "../connection/connection.ts";
import { pagePath } from "../connection/paging.ts";
import type { PageRequest } from "../wire/list-page.ts";
import type {
  BucketPolicy,
  BucketPolicyList,
  Policy,
  PolicyContent,
  PolicyDraft,
  PolicyList,
  PolicyPreview,
} from "../wire/policy.ts";

const policyPath = (name: string) => `/v1/policies/${encodeURIComponent(name)}`;
const bucketPath = (bucket: string) => `/v1/bucket-policies/${encodeURIComponent(bucket)}`;

/** The client's policies, for administrators. `setUser` and `setGroup` attach and detach them. */
export class Policies {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Lists the built-in policies, and then the client's own by name. */
  async list({ signal }: Abortable = {}): Promise<readonly Policy[]> {
    const request = { method: "GET", path: "/v1/policies", signal };
    return (await this.#connection.requestJson<PolicyList>(request, { policies: "list" })).policies;
  }

  /** One page of `list`. */
  page({ signal, ...page }: PageRequest & Abortable = {}): Promise<PolicyList> {
    const request = { method: "GET", path: pagePath("/v1/policies", page), signal };
    return this.#connection.requestJson<PolicyList>(request, { policies: "list" });
  }

  /** @throws {DepositoProblem} `key-not-found` */
  get(name: string, { signal }: Abortable = {}): Promise<Policy> {
    const request = { method: "GET", path: policyPath(name), signal };
    return this.#connection.requestJson<Policy>(request, { document: "string" });
  }

  /** Creates or replaces a policy. */
  set(name: string, json: PolicyContent, options: Abortable = {}): Promise<void> {
    return this.#change({ method: "PUT", path: policyPath(name), json }, options);
  }

  /** @throws {DepositoProblem} `precondition-failed` while a user or a group has the policy */
  remove(name: string, options: Abortable = {}): Promise<void> {
    return this.#change({ method: "DELETE", path: policyPath(name) }, options);
  }

  /** Lists the buckets that have a policy. */
  async listForBuckets({ signal }: Abortable = {}): Promise<readonly BucketPolicy[]> {
    const request = { method: "GET", path: "/v1/bucket-policies", signal };
    return (await this.#connection.requestJson<BucketPolicyList>(request, { policies: "list" })).policies;
  }

  /** One page of `listForBuckets`. */
  pageForBuckets({ signal, ...page }: PageRequest & Abortable = {}): Promise<BucketPolicyList> {
    const request = { method: "GET", path: pagePath("/v1/bucket-policies", page), signal };
    return this.#connection.requestJson<BucketPolicyList>(request, { policies: "list" });
  }

  /** Returns the policy that S3's GetBucketPolicy returns. */
  getForBucket(bucket: string, { signal }: Abortable = {}): Promise<BucketPolicy> {
    const request = { method: "GET", path: bucketPath(bucket), signal };
    return this.#connection.requestJson<BucketPolicy>(request, { bucket: "string" });
  }

  /** Replaces a bucket's policy, which can publish the bucket. */
  setForBucket(bucket: string, document: string, options: Abortable = {}): Promise<void> {
    return this.#change({ method: "PUT", path: bucketPath(bucket), json: { document } }, options);
  }

  /** Succeeds if the bucket has no policy. */
  removeForBucket(bucket: string, options: Abortable = {}): Promise<void> {
    return this.#change({ method: "DELETE", path: bucketPath(bucket) }, options);
  }

  /** A dry run of any of the changes. A mistake in the policy is returned as `error`, and not thrown. */
  preview(json: PolicyDraft, { signal }: Abortable = {}): Promise<PolicyPreview> {
    const request = { method: "POST", path: "/v1/policy-preview", json, signal };
    return this.#connection.requestJson<PolicyPreview>(request, { users: "list" });
  }

  async #change(request: RequestOptions, { signal }: Abortable): Promise<void> {
    await this.#connection.requestNoContent({ ...request, isChange: true, signal });
  }
}
