/** Explains the refusal of a node that is older than the library, and lacks the route of a call. */

import { isUnknownRoute } from "../batch/results.ts";
import { DepositoProblem } from "../errors.ts";

/** The `ability` of the calls that share one. */
export const abilities = {
  users: "have users",
  groups: "have groups",
  requests: "show recent requests",
  buckets: "manage buckets through the HTTP API",
  bucketSettings: "show or change a bucket's settings",
};

/**
 * Awaits a call whose route older nodes lack. `ability` completes the sentence "… is too old to".
 * @throws {DepositoProblem} `no-such-route`, with a `detail` that says to upgrade
 */
export async function onNewerNode<T>(ability: string, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    // An older node may know the path with other methods.
    const isUnknownMethod = error instanceof DepositoProblem && error.slug === "method-not-allowed";
    if (!isUnknownMethod && !isUnknownRoute(error)) throw error;
    const { status, requestId, endpoint } = error;
    const detail = `${endpoint} is too old to ${ability}: upgrade deposito on every node`;
    const title = "The node runs an older release";
    throw new DepositoProblem({ slug: "no-such-route", status, title, detail, requestId, endpoint });
  }
}
