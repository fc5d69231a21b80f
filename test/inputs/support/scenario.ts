/** The type that describes a valid request, from which the requests with bad values are derived. */

import type { Account, KeyKind } from "./account.ts";
import type { Fields } from "./fields.ts";
import type { Credentials, RequestSpec } from "./write-request.ts";

export type Describe = (fields: Fields, credentials: Credentials) => RequestSpec;

/** One valid request, and the state that it needs. */
export interface Scenario {
  readonly name: string;
  /** The kind of key with which the request succeeds. Default: `owner`. */
  readonly key?: KeyKind;
  /** If the valid request is expected to be refused: text that the response body must contain. */
  readonly refusal?: string;
  readonly prepare: (account: Account) => Describe | Promise<Describe>;
}
